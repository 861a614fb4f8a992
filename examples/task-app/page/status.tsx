import { useStatus, useStore } from './store.ts';

export function Status() {
  const { connection, pending, failed, error } = useStatus();
  const store = useStore();
  return (
    <footer>
      <p role="status">{`${connection}, ${pending.length} pending`}</p>
      {error && <p role="alert">{error.message}</p>}
      {failed.map(({ id, message }) => (
        <p key={id} role="alert">
          {message} <button onClick={() => void store?.dismiss(id)}>Dismiss</button>
        </p>
      ))}
    </footer>
  );
}
