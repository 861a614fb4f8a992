import { createRoot } from 'react-dom/client';
import { Account, useUser } from './account.tsx';
import { List, NewTask } from './list.tsx';
import { Status } from './status.tsx';
import { StoreProvider } from './store.ts';

function App() {
  const user = useUser();
  return (
    <StoreProvider user={user}>
      <h1>task-app</h1>
      <Account />
      {user && (
        <>
          <NewTask />
          <List />
          <Status />
        </>
      )}
    </StoreProvider>
  );
}

createRoot(document.body.appendChild(document.createElement('main'))).render(<App />);
if (import.meta.env.PROD) void navigator.serviceWorker.register('/service-worker.js');
