import { countUnsent } from 'hearsay/offline';
import { type SubmitEvent, useEffect, useRef, useState, useSyncExternalStore } from 'react';
import { changes, useUnsent } from './status.tsx';
import { useQuery, useStatus, useStore, useUpdate } from './store.ts';

// The page remembers the user's name, which finds the store without a network. All tabs share that name.
const USER_KEY = 'task-app user';
const storedUser = () => localStorage.getItem(USER_KEY) || null;

function setUser(user: string | null) {
  localStorage.setItem(USER_KEY, user ?? '');
  dispatchEvent(new StorageEvent('storage', { key: USER_KEY }));
}

function onUserChange(listener: () => void) {
  addEventListener('storage', listener);
  return () => removeEventListener('storage', listener);
}

export const useUser = () => useSyncExternalStore(onUserChange, storedUser);

// The address names the open list, which the next user must not start with.
addEventListener('storage', ({ key }) => {
  if (key === USER_KEY && storedUser() === null) history.replaceState(null, '', location.pathname);
});

/** Resolves with null if the login server is unreachable. */
const post = (path: string, fields = {}, signal: AbortSignal | null = null) =>
  fetch(path, { method: 'POST', body: JSON.stringify(fields), signal }).catch(() => null);

/** A login in any tab aborts the logout, which would otherwise end the new session. */
let logout = new AbortController();
onUserChange(() => storedUser() && logout.abort());

/** A logout without a network cannot end the session, so the page repeats the request. */
async function endSession() {
  logout.abort();
  logout = new AbortController();
  const { signal } = logout;
  while (!signal.aborted && !storedUser() && !(await post('/auth/logout', {}, signal))?.ok)
    await new Promise((resolve) => setTimeout(resolve, 2000));
}
void endSession();

function whyLoginFailed(response: Response | null) {
  if (response === null) return 'The server cannot be reached. Check your network, and try again.';
  if (response.status === 401) return 'The name or the password is wrong.';
  if (response.status === 429) return 'There were too many attempts. Wait a minute, and try again.';
  return `The login server has failed with status ${response.status}. Try again later.`;
}

function Login({ hasExpired }: { hasExpired: boolean }) {
  const [isBusy, setIsBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const [unsent, setUnsent] = useState(0);
  useEffect(() => {
    countUnsent({ storage: 'task-app' }).then(({ pending }) => setUnsent(pending), console.error);
  }, []);
  async function logIn(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const fields = Object.fromEntries(new FormData(event.currentTarget));
    const { user, password } = fields as { user: string; password: string };
    setIsBusy(true);
    setProblem(null);
    logout.abort();
    const response = await post('/auth/login', { user: user.trim(), password });
    setIsBusy(false);
    if (response?.ok) return setUser(user.trim());
    setProblem(whyLoginFailed(response));
    void endSession();
  }
  return (
    <form onSubmit={(event) => void logIn(event)}>
      {hasExpired && <p role="alert">Your session has ended. Log in again.</p>}
      <input
        name="user"
        placeholder="Name"
        required
        pattern=".*\S.*"
        maxLength={64}
        autoCapitalize="none"
      />
      <input name="password" placeholder="Password" type="password" />
      <button disabled={isBusy}>{isBusy ? 'Logging in…' : 'Log in'}</button>
      {import.meta.env.DEV && <p>During development, any name works without a password.</p>}
      {unsent > 0 && <p>This device keeps {changes(unsent)} for the author's next login.</p>}
      {problem && <p role="alert">{problem}</p>}
    </form>
  );
}

/** Makes a new user known to the service, once. */
function useJoin() {
  const { value: me } = useQuery('me');
  const join = useUpdate('join');
  const hasAsked = useRef(false);
  useEffect(() => {
    if (me !== null || hasAsked.current) return;
    hasAsked.current = true;
    void join();
  }, [me, join]);
}

function Session({ user, onEnd }: { user: string; onEnd: (hasExpired: boolean) => void }) {
  const store = useStore();
  const isUnauthorized = useStatus().connection === 'unauthorized';
  const unsent = useUnsent();
  useJoin();
  async function end(hasExpired: boolean) {
    // The rows leave the device. Unsent updates stay until this user's next login.
    await store?.erase({ unattached: true }).catch(console.error);
    onEnd(hasExpired);
    if (storedUser() === user) setUser(null);
    await endSession();
  }
  // The cluster may reject a token for other reasons, so the login server decides whether the session is over.
  useEffect(() => {
    if (!isUnauthorized) return;
    void post('/auth/token').then((response) => (response?.status === 401 ? end(true) : null));
  }, [isUnauthorized]);
  function logOut() {
    const warning = `This device has not sent ${changes(unsent)} yet. Nobody sees them until you log in here again. Log out?`;
    if (unsent === 0 || confirm(warning)) void end(false);
  }
  return (
    <p>
      {user} <button onClick={logOut}>Log out</button>
    </p>
  );
}

export function Account() {
  const user = useUser();
  const [hasExpired, setHasExpired] = useState(false);
  if (user === null) return <Login hasExpired={hasExpired} />;
  return <Session key={user} user={user} onEnd={setHasExpired} />;
}
