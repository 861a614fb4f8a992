/** The page. Its store talks to the cluster directly, and uses server.js only to log in and to renew its token. */

import { onDevice } from 'hearsay/device';
import { openStore } from 'hearsay/offline';
import { createHooks } from 'hearsay/react';
import { memo, useState, useSyncExternalStore } from 'react';
import { createRoot } from 'react-dom/client';
import { service } from './service.js';

async function request(path, options) {
  const response = await fetch(path, options);
  if (!response.ok) throw new Error(await response.text());
  return response.text();
}

const post = (path, fields) =>
  request(path, { method: 'POST', body: new URLSearchParams(fields), signal: AbortSignal.timeout(15_000) });

const { StoreProvider, useQuery, useUpdate, useStatus, useStore } = createHooks(async (user) =>
  openStore(JSON.parse(await request('frontends')), {
    storage: 'board',
    user,
    token: () => post('token'),
    device: onDevice(service),
    // A new board that waits for a majority must not hold back the tasks.
    order: 'dependencies',
  }),
);

const onEvent = (type) => (listener) => {
  addEventListener(type, listener);
  return () => removeEventListener(type, listener);
};
const [onStorage, onHashChange] = [onEvent('storage'), onEvent('hashchange')];

/** Remembers the user's name, which finds the store without a network. The browser notifies only the other tabs. */
function setUser(name) {
  if (name === null) localStorage.removeItem('user');
  else localStorage.setItem('user', name);
  dispatchEvent(new Event('storage'));
}

/** The address holds the end of each page but the last, so a reload shows the same pages. */
const linkTo = (board, ends = []) => `#${new URLSearchParams([['board', board], ...ends.map((end) => ['end', end])])}`;
const useAddress = () => new URLSearchParams(useSyncExternalStore(onHashChange, () => location.hash.slice(1)));

function App() {
  const user = useSyncExternalStore(onStorage, () => localStorage.getItem('user'));
  return (
    <StoreProvider user={user}>
      <Page user={user} />
    </StoreProvider>
  );
}

function Page({ user }) {
  const board = useAddress().get('board');
  const { connection, pending, error } = useStatus();
  const store = useStore();
  const [problem, setProblem] = useState('');

  function logIn(event) {
    event.preventDefault();
    const fields = new FormData(event.target, event.nativeEvent.submitter);
    setProblem('');
    post('login', fields).then(() => setUser(fields.get('name')), ({ message }) => setProblem(message));
  }

  async function logOut() {
    const [erased, ended] = await Promise.allSettled([store?.erase(), post('logout')]);
    setProblem(erased.reason?.message ?? (ended.reason ? 'The server is unreachable, so its cookie stays here.' : ''));
    setUser(null);
    location.hash = '';
  }

  return (
    <>
      <header>
        <h1>Task board</h1>
        {user && (
          <>
            <small role="status" className={connection}>
              {connection}
              {pending.length > 0 && `, ${pending.length} pending`}
            </small>
            <b id="user">{user}</b>
            <button onClick={() => void logOut()}>Log out</button>
          </>
        )}
      </header>
      <p id="error" role="alert">{problem || error?.message}</p>
      {(!user || connection === 'unauthorized') && (
        <form id="login" key={user} onSubmit={logIn}>
          <input name="name" placeholder="Name" autoComplete="username" defaultValue={user} readOnly={!!user} required />
          <input name="password" placeholder="Password" type="password" required />
          <button>Log in</button>
          {!user && <button name="register" value="yes">Create account</button>}
        </form>
      )}
      <Waiting />
      <Failures />
      {store && (
        <main>
          <Boards current={board} />
          {board && <Board key={board} board={board} />}
        </main>
      )}
    </>
  );
}

const Described = ({ operation, args }) => <b>{operation} {args.title ?? args.name ?? args.board}</b>;

function Waiting() {
  const store = useStore();
  const [tooLate, setTooLate] = useState(null);
  const withdraw = async (id) => setTooLate((await store.withdraw(id)) ? null : id);
  return useStatus().waiting.map(({ id, operation, args, message }) => (
    <p key={id} className="waiting">
      <span>
        <Described operation={operation} args={args} /> {id === tooLate ? 'may have reached the cluster, and waits' : 'waits'}: {message}
      </span>
      <button onClick={() => void withdraw(id)}>Withdraw</button>
    </p>
  ));
}

function saveText(text) {
  const href = URL.createObjectURL(new Blob([text], { type: 'text/plain;charset=utf-8' }));
  Object.assign(document.createElement('a'), { href, download: 'task.txt' }).click();
}

function Failures() {
  const store = useStore();
  return useStatus().failed.map(({ id, operation, args, outcome, message }) => (
    <p key={id} className="failure" role="alert">
      <span>
        <Described operation={operation} args={args} /> {outcome === 'refused' ? 'failed' : 'may have failed'}: {message}
      </span>
      {outcome === 'refused' && <button onClick={() => store.retry(id)}>Retry</button>}
      {(args.note ?? args.title) && <button onClick={() => saveText(args.note ?? args.title)}>Save the text</button>}
      <button onClick={() => store.dismiss(id)}>Dismiss</button>
    </p>
  ));
}

/** Clears its field at once for the next entry, and restores the text if the update was not stored. */
function Entry({ label, button, maxLength, onEnter }) {
  const [text, setText] = useState('');
  function submit(event) {
    event.preventDefault();
    setText('');
    onEnter(text.trim()).catch(() => setText((next) => next || text));
  }
  return (
    <form onSubmit={submit}>
      <input placeholder={label} value={text} maxLength={maxLength} onChange={({ target }) => setText(target.value)} required />
      <button>{button}</button>
    </form>
  );
}

/** Returns the arguments of the pending updates of one operation. Only the cluster can decide a forced update. */
const usePending = (operation) => useStatus().pending.flatMap((update) => (update.operation === operation ? [update.args] : []));

const sortedUnion = (names, more) => [...new Set([...names, ...more])].sort((a, b) => (a < b ? -1 : 1));

const Pending = () => <small className="pending">pending</small>;

function Boards({ current }) {
  const { value: boards = [] } = useQuery('boards');
  const createBoard = useUpdate('createBoard');
  const created = usePending('createBoard').map(({ board }) => board);
  const create = (board) => createBoard({ board }).then(() => location.assign(linkTo(board)));
  return (
    <nav>
      {sortedUnion(boards, created).map((board) => (
        <a key={board} href={linkTo(board)} aria-current={board === current}>
          {board} {created.includes(board) && <Pending />}
        </a>
      ))}
      <Entry label="New board" button="Create" maxLength={40} onEnter={create} />
    </nav>
  );
}

function Board({ board }) {
  const isNew = usePending('createBoard').some((args) => args.board === board);
  const invited = usePending('invite').flatMap((args) => (args.board === board ? [args.name] : []));
  const { value: members, guarantee, answeredAtMs, error } = useQuery('members', isNew ? 'skip' : { board });
  const addTask = useUpdate('addTask');
  const invite = useUpdate('invite');
  if (isNew) return <section>{board} opens once the cluster has confirmed that the name is free.</section>;
  if (!members) return <section>{error?.message ?? `Waiting for ${board}, which is not on this device yet.`}</section>;
  return (
    <section>
      <h2>
        <span id="name">{board}</span>
        {guarantee === 'cached' && <small>cached {new Date(answeredAtMs).toLocaleString()}</small>}
      </h2>
      <Entry label="New task" button="Add" maxLength={200} onEnter={(title) => addTask({ board, title })} />
      <Tasks board={board} />
      <p id="members">
        {sortedUnion(members, invited).map((name) => <span key={name}>{name} {invited.includes(name) && <Pending />}</span>)}
      </p>
      <Entry label="New member" button="Invite" maxLength={20} onEnter={(name) => invite({ board, name })} />
    </section>
  );
}

function Tasks({ board }) {
  const ends = useAddress().getAll('end');
  const { pending } = useStatus();
  // A task has the id of the update that added it.
  const unsent = { added: new Set(pending.map(({ id }) => id)), edited: new Set(pending.map(({ args }) => args.id)) };
  return (
    <div id="tasks">
      {[undefined, ...ends].map((before, index) => (
        <TaskPage
          key={before ?? 'first'}
          range={{ board, before, through: ends[index] }}
          unsent={unsent}
          onMore={(end) => location.replace(linkTo(board, [...ends, end]))}
        />
      ))}
    </div>
  );
}

/** Shows one range of the list. "Show more" fixes the page's end, and the next page begins exactly there. */
function TaskPage({ range, unsent, onMore }) {
  const { value, error, progress, isMissing } = useQuery('tasks', range);
  if (isMissing) return <p>The tasks are not on this device. Connect to download them.</p>;
  if (!value) return <p>{error?.message ?? <>Loading the tasks <progress value={progress ?? 0} /></>}</p>;
  return (
    <ul>
      {value.tasks.map((task) => (
        <Task key={task.id} {...task} isNew={unsent.added.has(task.id)} isPending={unsent.edited.has(task.id)} />
      ))}
      {value.next && <button onClick={() => onMore(value.next)}>Show more</button>}
    </ul>
  );
}

/** The status changes with every update, and `memo` keeps those changes away from thousands of tasks. */
const Task = memo(function Task({ board, id, title, done, author, likes, isNew, isPending }) {
  const [edit, write] = [useUpdate('editTask'), useUpdate('writeNote')];
  const [like, remove] = [useUpdate('likeTask'), useUpdate('removeTask')];
  const [isOpen, setOpen] = useState(false);
  // Each control sends only its own field, so concurrent edits of other fields survive.
  function send(update, changes = {}) {
    // If the update that adds the task fails, the task's edits fail too.
    return update({ board, id, ...changes }, { edits: id, dependsOn: isNew ? id : undefined });
  }
  // The service would refuse an empty title.
  const draft = useDraft(title, async (text) => text.trim() && send(edit, { title: text }));
  return (
    <li id={id}>
      <input type="checkbox" aria-label="Done" checked={done} onChange={() => send(edit, { done: !done })} />
      <input aria-label="Title" maxLength={200} onKeyDown={({ key, target }) => key === 'Enter' && target.blur()} {...draft} />
      {(isNew || isPending) && <Pending />}
      <small className="author">{author}</small>
      <button title="Like" onClick={() => send(like)}>♥ {likes}</button>
      <button aria-label="Note" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>✎</button>
      <button aria-label="Remove" onClick={() => send(remove)}>×</button>
      {isOpen && <Note board={board} id={id} onWrite={(note) => send(write, { note })} />}
    </li>
  );
});

function Note({ board, id, onWrite }) {
  const { value, error } = useQuery('note', { board, id });
  const draft = useDraft(value, onWrite);
  if (value === undefined) return <p>{error?.message ?? 'Loading the note'}</p>;
  return <textarea aria-label="Text of the note" rows={6} maxLength={100_000} {...draft} />;
}

/** Returns the props of a field that saves when it loses the focus. Until then, the draft hides other users' changes. */
function useDraft(saved, save) {
  const [draft, setDraft] = useState(null);
  return {
    value: draft ?? saved,
    onChange: ({ target }) => setDraft(target.value),
    onBlur: () => draft !== null && save(draft).then(() => setDraft(null), () => {}),
  };
}

createRoot(document.querySelector('#app')).render(<App />);
// Browsers offer service workers only over HTTPS and on this machine.
navigator.serviceWorker?.register('service-worker.js').catch(console.warn);
