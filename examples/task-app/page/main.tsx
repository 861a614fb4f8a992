import { createRoot } from 'react-dom/client';
import { Account, useUser } from './account.tsx';
import { List, NewTask } from './list.tsx';
import { Nickname } from './nickname.tsx';
import { Release } from './release.tsx';
import { Status } from './status.tsx';
import { StoreProvider } from './store.ts';

function App() {
  const user = useUser();
  return (
    <StoreProvider user={user}>
      <h1>task-app</h1>
      <Release />
      <Account />
      {user && (
        <>
          <Nickname />
          <NewTask />
          <List />
          <Status />
        </>
      )}
    </StoreProvider>
  );
}

createRoot(document.body.appendChild(document.createElement('main'))).render(<App />);
