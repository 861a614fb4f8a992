import { createRoot } from 'react-dom/client';
import { Account, useUser } from './account.tsx';
import { ignoreDoubleClicks } from './double-clicks.ts';
import { NewTask } from './list.tsx';
import { Members, MyLists, useOpenList } from './lists.tsx';
import { Nickname } from './nickname.tsx';
import { Release } from './release.tsx';
import { SearchedList } from './search.tsx';
import { Status } from './status.tsx';
import { StoreProvider, useQuery, useStatus } from './store.ts';

function Workspace() {
  const list = useOpenList();
  const { error } = useQuery('list', { list });
  const { connection } = useStatus();
  return (
    <div hidden={connection === 'unauthorized'}>
      <Nickname />
      <MyLists />
      {/* With these keys, a draft stays behind when another list opens. */}
      {!error && <NewTask key={`new ${list}`} list={list} />}
      <SearchedList key={`tasks ${list}`} list={list} />
      {!error && <Members key={`members ${list}`} list={list} />}
    </div>
  );
}

function App() {
  const user = useUser();
  return (
    <StoreProvider user={user}>
      <h1>task-app</h1>
      <Release />
      <Account />
      {user && <Status />}
      {/* With this key, no user inherits another's drafts. */}
      {user && <Workspace key={user} />}
    </StoreProvider>
  );
}

ignoreDoubleClicks();
createRoot(document.body.appendChild(document.createElement('main'))).render(<App />);
