import type { FileReference } from 'hearsay';
import { addFile } from 'hearsay/offline';
import { useRef, useState } from 'react';
import { PHOTO_LIMITS } from '../service.ts';
import { useFile, useStore } from './store.ts';

const { maxBytes, types } = PHOTO_LIMITS;

/** Without this check, an unfit photo would wait on an offline device until the cluster refuses it. */
function checkPhoto({ size, type }: File) {
  if (size > maxBytes) throw new Error(`Choose a photo of at most ${maxBytes / 1e6} MB.`);
  if (!types.some((allowed) => type.startsWith(allowed.replace(/\*.*/, ''))))
    throw new Error(`Choose one of these types: ${types.join(', ')}.`);
}

export function Photo({ id, photo }: { id: string; photo: FileReference | null }) {
  const store = useStore();
  const input = useRef<HTMLInputElement>(null);
  const [failure, setFailure] = useState<Error | null>(null);
  const { url, state, progress, error } = useFile(photo, 'everything', {});
  async function attach(chosen: File | undefined) {
    if (store === null || chosen === undefined) return;
    checkPhoto(chosen);
    setFailure(null);
    // The device keeps the bytes until the cluster has them, so this works without a network.
    await store.update('attach', { id, photo: await addFile(store, chosen, 'everything', {}) });
  }
  return (
    <>
      {url && <img src={url} alt={photo?.name ?? ''} height={48} />}
      {progress !== null && <progress value={progress} />}
      {state !== 'none' && state !== 'ready' && <em title={error?.message}>{state}</em>}
      {failure && <span role="alert">{failure.message}</span>}
      <button onClick={() => input.current?.click()}>Photo</button>
      <input
        ref={input}
        type="file"
        accept={types.join()}
        hidden
        onChange={({ target }) => {
          attach(target.files?.[0]).catch(setFailure);
          target.value = '';
        }}
      />
    </>
  );
}
