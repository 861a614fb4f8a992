import { NicknameRefusal } from './nickname.tsx';
import { Refusals } from './refusals.tsx';
import { RefusedPhotos, useRefusedFiles } from './refused-photos.tsx';
import { useStatus } from './store.ts';

export const changes = (count: number) => (count === 1 ? '1 change' : `${count} changes`);

/** Counts the updates and files that this device has yet to send. */
export function useUnsent() {
  const { pending, files } = useStatus();
  return pending.length + (files?.unsent.length ?? 0) - useRefusedFiles().length;
}

function stateOf(
  connection: ReturnType<typeof useStatus>['connection'],
  unsent: number,
  isLoading: boolean,
) {
  switch (connection) {
    case 'connected':
      if (unsent > 0) return `Saving ${changes(unsent)}…`;
      return isLoading ? 'Loading…' : 'Up to date';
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
  const { connection, error, isLoading = false } = useStatus();
  const unsent = useUnsent();
  const isAboutPhoto = useRefusedFiles().some((file) => file.error === error);
  return (
    <header>
      <p role="status" className={connection}>
        {stateOf(connection, unsent, isLoading)}
      </p>
      {error && connection !== 'unauthorized' && (
        <details hidden={isAboutPhoto}>
          <summary role="alert">Some changes may not be saved.</summary>
          <pre>{error.message}</pre>
        </details>
      )}
      {connection !== 'unauthorized' && (
        <>
          <Refusals />
          <NicknameRefusal />
          <RefusedPhotos />
        </>
      )}
    </header>
  );
}
