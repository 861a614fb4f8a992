/** Downloads SQLite's WebAssembly module. */

import { thrownText } from '../base/errors.js';

/** The deadline is for each piece, so that a slow link can finish. */
const SILENCE_MS = 15_000;

/** Rejects with the cause and its remedy. */
export async function downloadSqlite(
  url: string | URL,
  silenceMs = SILENCE_MS,
): Promise<Uint8Array> {
  const failure = (remedy: string, cause: unknown): Error =>
    new Error(`SQLite cannot load from ${String(url)} (${remedy}): ${thrownText(cause)}`, {
      cause,
    });
  const { response, bytes } = await fetchWhole(url, silenceMs).catch((cause: unknown) => {
    throw failure('the page keeps trying', cause);
  });
  const remedy = 'serve the file hearsay/sqlite.wasm there';
  if (!response.ok) throw failure(remedy, `the answer has status ${response.status}`);
  // Many hosts answer with index.html if a file is missing.
  if (String.fromCharCode(...bytes.subarray(0, 4)) !== '\0asm')
    throw failure(remedy, 'the answer is no WebAssembly module');
  return bytes;
}

async function fetchWhole(
  url: string | URL,
  silenceMs: number,
): Promise<{ response: Response; bytes: Uint8Array }> {
  const abort = new AbortController();
  const inTime = <Value>(step: Promise<Value>): Promise<Value> => {
    const timer = setTimeout(
      () => abort.abort(new Error(`nothing has arrived for ${silenceMs} ms`)),
      silenceMs,
    );
    return step.finally(() => clearTimeout(timer));
  };
  const response = await inTime(fetch(url, { signal: abort.signal }));
  const reader = response.body?.getReader();
  const pieces: Uint8Array<ArrayBuffer>[] = [];
  for (;;) {
    const piece = reader && (await inTime(reader.read()));
    if (piece === undefined || piece.done) break;
    pieces.push(piece.value as Uint8Array<ArrayBuffer>);
  }
  return { response, bytes: new Uint8Array(await new Blob(pieces).arrayBuffer()) };
}
