import { discardFile } from 'hearsay/offline';
import { reasonIn } from './refusals.tsx';
import { useFile, useStatus, useStore } from './store.ts';

/** The files that the cluster does not accept, for example because their user has left the list. */
export const useRefusedFiles = () =>
  useStatus().files?.unsent.filter(({ error }) => error?.retriable === false) ?? [];

type RefusedFile = ReturnType<typeof useRefusedFiles>[number];

function SaveLink({ photo: { file, key } }: { photo: RefusedFile }) {
  const { url } = useFile(file, 'ofList', key);
  return (
    <a href={url} download={file.name}>
      Save {file.name}
    </a>
  );
}

export function RefusedPhotos() {
  const store = useStore();
  const refused = useRefusedFiles();
  if (store === null || refused.length === 0) return null;
  // A thumbnail has no name.
  const photos = refused.filter(({ file }) => file.name !== undefined);
  const discard = () =>
    Promise.all(refused.map(({ file, key }) => discardFile(store, file, 'ofList', key)));
  return (
    <aside>
      <p role="alert">
        {photos.length > 1 ? `${photos.length} photos were` : 'A photo was'} not sent.{' '}
        {reasonIn(refused[0]?.error?.message ?? '')}
      </p>
      <p className="buttons">
        {photos.map((photo) => (
          <SaveLink key={`${photo.file.hash} ${photo.key['list']}`} photo={photo} />
        ))}
        <button onClick={() => void discard()}>Discard</button>
      </p>
    </aside>
  );
}
