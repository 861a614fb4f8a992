import type { FileReference } from 'hearsay';
import { addFile } from 'hearsay/offline';
import { useRef, useState } from 'react';
import { useFile, useStore } from './store.ts';

export function Photo({ id, photo }: { id: string; photo: FileReference | null }) {
  const store = useStore();
  const input = useRef<HTMLInputElement>(null);
  const [failure, setFailure] = useState<Error | null>(null);
  const { url, state, progress, error } = useFile(photo, 'everything', {});
  async function attach(chosen: File | undefined) {
    if (store === null || chosen === undefined) return;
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
        accept="image/jpeg,image/png,image/webp"
        hidden
        onChange={({ target }) => {
          attach(target.files?.[0]).catch(setFailure);
          target.value = '';
        }}
      />
    </>
  );
}
