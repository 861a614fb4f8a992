/**
 * What a folder knows beside the bytes: which files are erased (rule P4), and which bytes must still follow their row
 * (rule P3). Each note is an empty file, so no crash leaves half a note.
 */

import { readdir, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { FILE_HASH } from '../../base/file-reference.js';
import { LIMITS } from '../../base/limits.js';
import { ifMissing, makeDirectory, syncDirectory } from '../../platform/files/atomic-file.js';
import { RealScheduler } from '../../platform/runtime/system.js';
import { hashIn } from './file-ids.js';
import { isMove, originsOf, sourceIn } from './move-notes.js';

/** The notes in the form in which they travel. */
export interface NoteLists {
  /** Hashes. */
  readonly erased: readonly string[];
  readonly moves: readonly string[];
}

export class FileNotes {
  readonly erased = new Set<string>();
  /** When each open move was noted, oldest first. */
  readonly moves = new Map<string, number>();
  readonly #path: string;
  /** The open moves by their file's hash. */
  readonly #byHash = new Map<string, Set<string>>();

  static async open(path: string): Promise<FileNotes> {
    const notes = new FileNotes(path);
    const namesIn = (part: string) => readdir(join(path, part)).catch(ifMissing([]));
    for (const hash of await namesIn('erased')) if (FILE_HASH.test(hash)) notes.erased.add(hash);
    const moves: [string, number][] = [];
    for (const move of (await namesIn('moves')).filter(isMove))
      moves.push([move, (await stat(join(path, 'moves', move))).mtimeMs]);
    for (const each of moves.sort(([, one], [, other]) => one - other)) notes.#index(...each);
    return notes;
  }

  private constructor(path: string) {
    this.#path = path;
  }

  get lists(): NoteLists {
    return { erased: [...this.erased], moves: [...this.moves.keys()] };
  }

  isErased(id: string): boolean {
    return this.erased.has(hashIn(id));
  }

  /** Returns the files that the open moves of this hash wait for. */
  sourcesOf(hash: string): Set<string> {
    return new Set(Array.from(this.#byHash.get(hash) ?? [], sourceIn));
  }

  /** By each target of this hash whose bytes may follow now, returns the stored file that has them. */
  originsOf(hash: string, stored: Pick<ReadonlySet<string>, 'has'>): Map<string, string> {
    return originsOf(this.#byHash.get(hash) ?? [], (id) => stored.has(id));
  }

  isSource(id: string): boolean {
    return this.sourcesOf(hashIn(id)).has(id);
  }

  /** Resolves once the notes are durable. It ignores malformed notes. */
  async add({ erased = [], moves = [] }: Partial<NoteLists>): Promise<void> {
    const hashes = erased.filter((hash) => FILE_HASH.test(hash) && !this.erased.has(hash));
    await this.#write('erased', hashes);
    for (const hash of hashes) this.erased.add(hash);
    const added = moves.filter((move) => isMove(move) && !this.moves.has(move));
    await this.#write('moves', added);
    for (const move of added) this.#index(move, new RealScheduler().wallMs());
    for (const [oldest] of this.moves) {
      if (this.moves.size <= LIMITS.openFileMoves) break;
      await this.close(oldest);
    }
  }

  async close(move: string): Promise<void> {
    this.moves.delete(move);
    const others = this.#byHash.get(hashIn(move));
    if (others?.delete(move) === true && others.size === 0) this.#byHash.delete(hashIn(move));
    await rm(join(this.#path, 'moves', move), { force: true });
  }

  #index(move: string, atMs: number): void {
    this.moves.set(move, atMs);
    this.#byHash.set(hashIn(move), (this.#byHash.get(hashIn(move)) ?? new Set()).add(move));
  }

  async #write(part: keyof NoteLists, names: readonly string[]): Promise<void> {
    if (names.length === 0) return;
    const folder = join(this.#path, part);
    await makeDirectory(folder);
    for (const name of names) await writeFile(join(folder, name), '');
    await syncDirectory(folder);
  }
}
