/**
 * V8's code cache for the command's bundle, in files beside it. Compiling is most of the start time. The build saves the
 * caches of a checkout. A package has none, so each kind of process saves its own at its first run, if it may write there.
 */

import { accessSync, constants, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { cachedDataVersionTag, setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

/** Each kind of process runs other code. Until it has its own cache, it uses the next cache of its list. */
const KINDS_BY_COMMAND = new Map([
  ['serve', ['serve', 'replica', 'client']],
  ['replica', ['replica', 'client']],
  ['frontend', ['frontend', 'client']],
]);

/**
 * V8 accepts a cache only under the flags and on the kind of processor that made it. The tag stands for both. Bun has
 * no V8, and gets no cache.
 */
const currentTag = (): number | null => ('bun' in process.versions ? null : cachedDataVersionTag());

export class CachedBundle {
  readonly script: Script;
  readonly isServer: boolean;
  readonly #tag = currentTag();
  readonly #ownFile: string;
  readonly #hasOwnCache: boolean;

  constructor(file: string, command: string) {
    const kinds = KINDS_BY_COMMAND.get(command) ?? ['client'];
    const files = kinds.map((kind) => `${file}.${kind}.${this.#tag}.${process.version}`);
    const [found, cachedData] = firstIntact(files);
    // The build escapes all that is not ASCII (scripts/bundle-checks.mjs). Decoding UTF-8 would take 20 ms longer.
    this.script = new Script(readFileSync(file, 'latin1'), {
      filename: file,
      ...(cachedData === undefined ? {} : { cachedData }),
    });
    this.isServer = kinds.length > 1;
    this.#ownFile = files[0] as string;
    this.#hasOwnCache = found === this.#ownFile && this.script.cachedDataRejected === false;
  }

  /** Saves the code that has run so far, unless this kind of process has a cache. A failure costs only later starts' time. */
  saveAtExit(): void {
    if (this.#hasOwnCache || this.#tag === null) return;
    // `usePortablePowers` changes the tag. Only at the exit is it safe to undo that flag.
    if (currentTag() !== this.#tag) setFlagsFromString('--use-std-math-pow');
    if (currentTag() !== this.#tag) return;
    const unfinished = `${this.#ownFile}.${process.pid}`;
    try {
      accessSync(dirname(unfinished), constants.W_OK);
    } catch {
      return;
    }
    try {
      const content = this.script.createCachedData();
      writeFileSync(unfinished, Buffer.concat([content, checksumOf(content)]));
      renameSync(unfinished, this.#ownFile);
    } catch {
      rmSync(unfinished, { force: true });
    }
  }
}

const CHECKSUM_BYTES = 4;

/** V8 verifies no checksum, and crashes on a damaged cache. */
const checksumOf = (content: Buffer): Buffer => Buffer.from(Uint32Array.of(crc32(content)).buffer);

function firstIntact(files: readonly string[]): readonly [file?: string, content?: Buffer] {
  for (const file of files) {
    try {
      const bytes = readFileSync(file);
      const content = bytes.subarray(0, -CHECKSUM_BYTES);
      if (checksumOf(content).equals(bytes.subarray(-CHECKSUM_BYTES))) return [file, content];
    } catch {
      continue;
    }
  }
  return [];
}
