import { nicknameIssue } from './nickname.tsx';
import { useStatus, useStore } from './store.ts';

/** A file with an update's arguments, so that the user can keep what they wrote. */
function fileOf(args: object) {
  const lines = Object.entries(args).map(
    ([name, value]) => `${name}: ${typeof value === 'string' ? value : JSON.stringify(value)}\n`,
  );
  return new Blob(lines, { type: 'text/plain;charset=utf-8' });
}

function save(operation: string, args: object) {
  const href = URL.createObjectURL(fileOf(args));
  Object.assign(document.createElement('a'), { href, download: `${operation}.txt` }).click();
}

export function Status() {
  const { connection, pending, failed: allFailed, files, error } = useStatus();
  // The nickname's form shows its own refusals.
  const failed = allFailed.filter((update) => !nicknameIssue(update));
  const store = useStore();
  // An edit of a refused task needs that task, so the order matters.
  async function retryAll() {
    for (const { id } of failed) await store?.retry(id);
  }
  return (
    <footer>
      <p role="status">{`${connection}, ${pending.length + (files?.unsent.length ?? 0)} pending`}</p>
      {error && <p role="alert">{error.message}</p>}
      {failed.map(({ id, operation, args, outcome, message }) => (
        <aside key={id}>
          <p role="alert">{message}</p>
          <details>
            <summary>{outcome === 'refused' ? 'Not saved' : 'Perhaps not saved'}</summary>
            <pre>{`${operation} ${JSON.stringify(args, null, 2)}`}</pre>
          </details>
          <button onClick={() => void store?.retry(id)}>Retry</button>{' '}
          <button onClick={() => save(operation, args)}>Save the text</button>{' '}
          <button onClick={() => void store?.dismiss(id)}>Dismiss</button>
        </aside>
      ))}
      {failed.length > 1 && <button onClick={() => void retryAll()}>Retry all</button>}
    </footer>
  );
}
