/** Lets the bytes of moved files follow their rows (rule P3). A member copies them, and a branch passes its notes on. */

import { LIMITS } from '../../base/limits.js';
import type { FilesContext } from '../replica/components.js';
import type { NamedFiles } from './named-files.js';
import { hashIn, sizeIn } from './file-ids.js';
import { sourceIn, targetIn } from './move-notes.js';
import { type Ask, sendMoves } from './pieces.js';
import type { Shelf } from './shelf.js';

/** Members share a bucket, so each waits this much longer than the member before it. */
const TURN_MS = 5000;

interface MoverInit {
  readonly shelf: Shelf;
  readonly named: NamedFiles;
  readonly ask: Ask;
  readonly keep: (id: string) => Promise<unknown>;
}

export class Mover {
  readonly #context: FilesContext;
  readonly #init: MoverInit;

  constructor(context: FilesContext, init: MoverInit) {
    this.#context = context;
    this.#init = init;
  }

  /** The files that open moves wait for. */
  get sources(): string[] {
    return [...this.#init.shelf.notes.moves.keys()].map(sourceIn);
  }

  /** Copies each file whose sources have arrived. Rejects with the first failure, after it has tried all. */
  async copy(): Promise<void> {
    const { shelf } = this.#init;
    const { state, loop, scheduler } = this.#context;
    const { members } = state.membership.configuration;
    const rank = shelf.bucket ? members.findIndex(({ name }) => name === state.self.name) : 0;
    const failures: unknown[] = [];
    const originsByHash = new Map<string, Map<string, string>>();
    for (const [move, atMs] of shelf.notes.moves) {
      if (loop.isStopped) return;
      const [target, hash] = [targetIn(move), hashIn(move)];
      const origins = originsByHash.get(hash) ?? shelf.notes.originsOf(hash, shelf.ids);
      originsByHash.set(hash, origins);
      const source = origins.get(target);
      if (source !== undefined && Math.abs(scheduler.wallMs() - atMs) >= rank * TURN_MS)
        await this.#copy(target, source).catch((error: unknown) => failures.push(error));
      if (shelf.ids.has(target) || shelf.notes.isErased(target)) await shelf.notes.close(move);
    }
    if (failures.length > 0) throw failures[0];
  }

  async #copy(target: string, source: string): Promise<void> {
    const { shelf, keep } = this.#init;
    if (shelf.notes.isErased(target) || shelf.ids.has(target) || (await shelf.isInBucket(target)))
      return;
    const shortage = shelf.shortageFor(target);
    if (shortage !== null) throw shortage;
    const pieceAt = (offset: number): Promise<Uint8Array | null> =>
      shelf.read(source, offset, Math.min(offset + LIMITS.filePieceBytes, sizeIn(source)));
    if (await shelf.folder.fill(target, pieceAt)) await keep(target);
    else await shelf.isIntact(source);
  }

  /** At a branch. */
  async passOn(): Promise<void> {
    const { shelf, ask } = this.#init;
    const { moves } = shelf.notes.lists;
    await sendMoves(ask, moves);
    for (const move of moves) await shelf.notes.close(move);
  }

  /** Forgets the old moves whose bytes never came, and which no row needs. */
  async dropAbandoned(): Promise<void> {
    const { shelf, named } = this.#init;
    for (const [move, atMs] of shelf.notes.moves)
      if (
        this.#context.scheduler.wallMs() - atMs > LIMITS.unnamedFileMs &&
        !named.mayBeNamed(targetIn(move))
      )
        await shelf.notes.close(move);
  }
}
