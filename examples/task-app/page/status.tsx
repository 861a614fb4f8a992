import { useStatus, useStore } from './store.ts';

export function Status() {
  const { connection, pending, failed, error } = useStatus();
  const store = useStore();
  // An edit of a refused task needs that task, so the order matters.
  async function retryAll() {
    for (const { id } of failed) await store?.retry(id);
  }
  return (
    <footer>
      <p role="status">{`${connection}, ${pending.length} pending`}</p>
      {error && <p role="alert">{error.message}</p>}
      {failed.map(({ id, operation, args, outcome, message }) => (
        <aside key={id}>
          <p role="alert">{message}</p>
          <details>
            <summary>{outcome === 'refused' ? 'Not saved' : 'Perhaps not saved'}</summary>
            <pre>{`${operation} ${JSON.stringify(args, null, 2)}`}</pre>
          </details>
          <button onClick={() => void store?.retry(id)}>Retry</button>{' '}
          <button onClick={() => void store?.dismiss(id)}>Dismiss</button>
        </aside>
      ))}
      {failed.length > 1 && <button onClick={() => void retryAll()}>Retry all</button>}
    </footer>
  );
}
