import { createRoot } from 'react-dom/client';
import { Account, useUser } from './account.tsx';
import { List, NewTask } from './list.tsx';
import { Members, MyLists, useOpenList } from './lists.tsx';
import { Nickname } from './nickname.tsx';
import { Release } from './release.tsx';
import { Status } from './status.tsx';
import { StoreProvider } from './store.ts';

function App() {
  const user = useUser();
  const list = useOpenList();
  return (
    <StoreProvider user={user}>
      <h1>task-app</h1>
      <Release />
      <Account />
      {user && (
        <>
          <Nickname />
          <MyLists />
          <NewTask list={list} />
          <List list={list} />
          <Members list={list} />
          <Status />
        </>
      )}
    </StoreProvider>
  );
}

createRoot(document.body.appendChild(document.createElement('main'))).render(<App />);
