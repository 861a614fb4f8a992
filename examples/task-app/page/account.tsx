import { type SubmitEvent, useState, useSyncExternalStore } from 'react';
import { useStatus, useStore } from './store.ts';

// The page remembers the user's name, which finds the store without a network. All tabs share that name.
const USER_KEY = 'task-app user';
const storedUser = () => localStorage.getItem(USER_KEY) || null;

function setUser(user: string | null) {
  localStorage.setItem(USER_KEY, user ?? '');
  dispatchEvent(new Event('storage'));
}

function onUserChange(listener: () => void) {
  addEventListener('storage', listener);
  return () => removeEventListener('storage', listener);
}

export const useUser = () => useSyncExternalStore(onUserChange, storedUser);

const post = (path: string, fields = {}) =>
  fetch(path, { method: 'POST', body: JSON.stringify(fields) }).then(
    ({ ok }) => ok,
    () => false,
  );

/** A logout without a network cannot end the session, so the page repeats the request. */
async function endSession() {
  if (storedUser() || (await post('/auth/logout'))) return;
  setTimeout(() => void endSession(), 2000);
}
void endSession();

function Login() {
  const [hasFailed, setHasFailed] = useState(false);
  async function logIn(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const { user, password } = Object.fromEntries(new FormData(event.currentTarget));
    if (typeof user === 'string' && (await post('/auth/login', { user, password }))) setUser(user);
    else setHasFailed(true);
  }
  return (
    <form onSubmit={(event) => void logIn(event)}>
      <input name="user" placeholder="Name" required maxLength={64} />
      <input name="password" placeholder="Password" type="password" />
      <button>Log in</button>
      {import.meta.env.DEV && <p>During development, any name works without a password.</p>}
      {hasFailed && <p role="alert">The login failed.</p>}
    </form>
  );
}

export function Account() {
  const user = useUser();
  const store = useStore();
  const { connection } = useStatus();
  async function logOut() {
    // Unsent updates stay on the device until this user's next login.
    await store?.erase({ unattached: true }).catch(console.error);
    setUser(null);
    await endSession();
  }
  if (user === null || connection === 'unauthorized') return <Login />;
  return (
    <p>
      {user} <button onClick={() => void logOut()}>Log out</button>
    </p>
  );
}
