import { Refusals } from './refusals.tsx';
import { useStatus } from './store.ts';

export const changes = (count: number) => (count === 1 ? '1 change' : `${count} changes`);

/** Counts the updates and files that only this device has. */
export function useUnsent() {
  const { pending, files } = useStatus();
  return pending.length + (files?.unsent.length ?? 0);
}

function stateOf(connection: ReturnType<typeof useStatus>['connection'], unsent: number) {
  switch (connection) {
    case 'connected':
      return unsent === 0 ? 'Up to date' : `Saving ${changes(unsent)}…`;
    case 'offline':
      return unsent === 0 ? 'Offline' : `Offline, with ${changes(unsent)} to send`;
    case 'unauthorized':
      return 'Your login is not accepted. Log out, and log in again.';
    default:
      return 'Opening…';
  }
}

/** Stays at the top of the screen, however long the list is. */
export function Status() {
  const { connection, error } = useStatus();
  const unsent = useUnsent();
  return (
    <header>
      <p role="status" className={connection}>
        {stateOf(connection, unsent)}
      </p>
      {error && connection !== 'unauthorized' && (
        <details>
          <summary role="alert">Some changes may not be saved.</summary>
          <pre>{error.message}</pre>
        </details>
      )}
      {connection !== 'unauthorized' && <Refusals />}
    </header>
  );
}
