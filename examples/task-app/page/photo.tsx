import type { FileReference } from 'hearsay';
import { addFile } from 'hearsay/offline';
import { useRef, useState } from 'react';
import { PHOTO_LIMITS } from '../service.ts';
import { useFile, useStore } from './store.ts';

const { maxBytes, types } = PHOTO_LIMITS;
const THUMBNAIL_PIXELS = 160;

/** Without this check, an unfit photo would wait on an offline device until the cluster refuses it. */
function checkPhoto({ size, type }: File) {
  if (size > maxBytes) throw new Error(`Choose a photo of at most ${maxBytes / 1e6} MB.`);
  if (!types.some((allowed) => type.startsWith(allowed.replace(/\*.*/, ''))))
    throw new Error(`Choose one of these types: ${types.join(', ')}.`);
}

/** Cuts a square from the photo's middle. The list then loads a few kB for each task. */
async function thumbnailOf(photo: File): Promise<Blob> {
  const image = await createImageBitmap(photo).catch(() => {
    throw new Error('This photo cannot be read. Choose another one.');
  });
  const side = Math.min(image.width, image.height);
  const [left, top] = [(image.width - side) / 2, (image.height - side) / 2];
  const canvas = new OffscreenCanvas(THUMBNAIL_PIXELS, THUMBNAIL_PIXELS);
  canvas
    .getContext('2d')
    ?.drawImage(image, left, top, side, side, 0, 0, canvas.width, canvas.height);
  image.close();
  return canvas.convertToBlob({ type: 'image/webp', quality: 0.8 });
}

const TRANSFER_TEXTS = {
  loading: 'Loading the photo…',
  unsent: 'Photo not sent yet',
  awaited: 'Photo still on its author’s device',
  offline: 'Connect to see the photo',
  failed: 'The photo cannot be loaded',
};

function Transfer({ state, progress, error }: ReturnType<typeof useFile>) {
  if (progress !== null) return <progress value={progress} aria-label="Transfer of the photo" />;
  if (state === 'none' || state === 'ready') return null;
  return <em title={error?.message}>{TRANSFER_TEXTS[state]}</em>;
}

interface PhotoProps {
  task: { list: string; id: string; title: string };
  photo: FileReference | null;
  thumbnail: FileReference | null;
}

export function Photo({ task, photo, thumbnail }: PhotoProps) {
  const { list } = task;
  const store = useStore();
  const input = useRef<HTMLInputElement>(null);
  const [failure, setFailure] = useState<Error | null>(null);
  const [isEnlarged, setEnlarged] = useState(false);
  const small = useFile(thumbnail ?? photo, 'ofList', { list });
  async function attach(chosen: File | undefined) {
    if (store === null || chosen === undefined) return;
    checkPhoto(chosen);
    setFailure(null);
    // The device keeps the bytes until the cluster has them, so this works without a network.
    const add = (blob: Blob) => addFile(store, blob, 'ofList', { list });
    // Files are sent in the order in which they were added.
    const preview = await add(await thumbnailOf(chosen));
    await store.update('attach', { ...task, thumbnail: preview, photo: await add(chosen) });
  }
  function detach() {
    setEnlarged(false);
    store?.update('detach', task).catch(setFailure);
  }
  return (
    <>
      {photo && (
        <button
          className="thumbnail"
          aria-label="Enlarge the photo"
          onClick={() => setEnlarged(true)}
        >
          {small.url && <img src={small.url} alt="" />}
        </button>
      )}
      <Transfer {...small} />
      {photo && isEnlarged && (
        <Enlarged
          list={list}
          photo={photo}
          preview={small.url}
          onClose={() => setEnlarged(false)}
          onRemove={detach}
        />
      )}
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

interface EnlargedProps {
  list: string;
  photo: FileReference;
  preview: string | undefined;
  onClose: () => void;
  onRemove: () => void;
}

const showModal = (dialog: HTMLDialogElement | null) => dialog?.showModal();

/** Loads the whole photo, and shows its thumbnail meanwhile. */
function Enlarged({ list, photo, preview, onClose, onRemove }: EnlargedProps) {
  const large = useFile(photo, 'ofList', { list });
  return (
    <dialog ref={showModal} onClose={onClose} aria-label="Photo">
      <img src={large.url ?? preview} alt={photo.name ?? ''} />
      <form method="dialog">
        <button>Close</button>
        <button type="button" onClick={onRemove}>
          Remove the photo
        </button>
        <Transfer {...large} />
      </form>
    </dialog>
  );
}
