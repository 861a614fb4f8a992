/** Answers requests for files at a replica. A member stores every file. A branch forwards to the members, and caches. */

import { setMaxListeners } from 'node:events';
import { HearsayError, thrownText } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { FileColumn } from '../../engine/merged/file-columns.js';
import type { LinkId } from '../../platform/runtime/links.js';
import { isMember } from '../../replica/questions.js';
import type { Message } from '../../wire/messages.js';
import type { FileReply, StoredFile } from '../../wire/messages/files.js';
import type { FilesReport } from '../../wire/status.js';
import { FILE_KINDS } from '../replica/files-part.js';
import { Bucket, type BucketAccess } from './bucket.js';
import type { FileFolder } from './folder.js';
import { Holders } from './holders.js';
import { NamedFiles } from './named-files.js';
import { idsIn, isFileId, pageOf, replyOf, requestOf, sizeIn } from './pieces.js';
import { Shelf } from './shelf.js';
import { Upkeep } from './upkeep.js';
import type { FilesContext, FilesPart } from '../replica/components.js';

/** Longer work, such as hashing a large file, continues after a reply that makes the sender ask again. */
const PATIENCE_MS = 1500;

interface FilesInit {
  readonly folder: FileFolder;
  readonly access: BucketAccess | null;
  readonly columns: readonly FileColumn[];
}

export class ReplicaFiles implements FilesPart {
  readonly kinds = FILE_KINDS;
  readonly #context: FilesContext;
  readonly #quotaBytes: number;
  readonly #shelf: Shelf;
  readonly #members: Holders;
  readonly #named: NamedFiles;
  readonly #upkeep: Upkeep;
  readonly #isBranch: boolean;
  /** The zone in each member's latest hello. */
  readonly #zones = new Map<string, string | null>();
  readonly #jobs = new Map<string, Promise<boolean>>();
  readonly #stopped = new AbortController();
  #damaged = 0;

  constructor(context: FilesContext, { folder, access, columns }: FilesInit) {
    const { init, sink, spareBytes } = context;
    const { signal } = this.#stopped;
    setMaxListeners(0, signal);
    this.#context = context;
    this.#isBranch = init.branch === true;
    this.#quotaBytes = init.fileQuotaBytes ?? LIMITS.fileQuotaBytes;
    this.#shelf = new Shelf({
      ...{ folder, spareBytes, quotaBytes: this.#quotaBytes },
      bucket: access && new Bucket(access, init.cluster.clusterId, signal),
      onDamage: (id) => {
        sink.say(
          'warn',
          `the file ${id} is damaged or gone, and is fetched again: check the disk of ${folder.path}`,
        );
        this.#damaged++;
        if (!this.#isBranch) this.#upkeep.wanted.add(id);
      },
    });
    this.#members = new Holders({
      ...context,
      replicasFor: () => this.#memberLinks(),
      zones: () =>
        context.state.membership.configuration.members.map(
          ({ name }) => this.#zones.get(name) ?? null,
        ),
    });
    this.#named = new NamedFiles(context, columns);
    const parts = { shelf: this.#shelf, named: this.#named, ask: this.#members.ask };
    this.#upkeep = new Upkeep(context, { ...parts, keep: (id) => this.#keep(id) });
  }

  readonly report = (): FilesReport => {
    const { ids, usedBytes } = this.#shelf;
    const { error, isCopying } = this.#upkeep;
    return {
      count: ids.size,
      bytes: usedBytes,
      quotaBytes: this.#quotaBytes,
      missing: this.#missing().length,
      damaged: this.#damaged,
      isCopying,
      error,
    };
  };

  onMessage(link: LinkId, message: Message): void {
    if (message.kind === 'file-reply' || message.kind === 'file-error')
      return this.#members.onReply(link, message);
    if (message.kind !== 'stored-file') return;
    const { links } = this.#context;
    const { requestId } = message;
    this.#answer(message).then(
      (reply) => links.send(link, { ...reply, requestId }),
      (error: unknown) => {
        const { code, message: text } =
          error instanceof HearsayError ? error : this.#diskFailure(error);
        links.send(link, { kind: 'file-error', requestId, code, message: text });
      },
    );
  }

  onLinkDown(link: LinkId): void {
    this.#members.onLinkDown(link);
  }

  eachSecond(): void {
    void this.#upkeep.advance(this.#memberLinks().join());
  }

  stop(): void {
    this.#stopped.abort();
  }

  /** Only the log gets the cause, which names paths. */
  #diskFailure(error: unknown): HearsayError {
    const { sink, init, loop } = this.#context;
    if (!loop.isStopped) sink.say('warn', `cannot use its files: ${thrownText(error)}`);
    return new HearsayError('UNAVAILABLE', `${init.name} cannot use its files: see its log`);
  }

  #memberLinks(): LinkId[] {
    const { membership, peers } = this.#context.state;
    return membership.configuration.members.flatMap(({ name }) => {
      const link = peers.get(name)?.link ?? null;
      if (link !== null) this.#zones.set(name, this.#context.links.zoneOf(link));
      return link ?? [];
    });
  }

  #missing(): string[] {
    return this.#isBranch ? [] : [...this.#named.ids].filter((id) => !this.#shelf.ids.has(id));
  }

  async #answer(request: StoredFile): Promise<FileReply> {
    const { action, id } = request;
    if (action === 'list') return this.#list(request);
    if (action === 'missing')
      return pageOf(
        this.#missing()
          .filter((each) => each > id)
          .sort(),
      );
    if (!isFileId(id)) throw new HearsayError('INVALID', 'this is not the id of a file');
    if (action === 'read') return this.#read(request);
    if (action === 'write') return this.#isBranch ? this.#forward(request) : this.#write(request);
    if (!this.#isBranch && !this.#shelf.ids.has(id)) this.#upkeep.wanted.add(id);
    return replyOf('done');
  }

  async #read(request: StoredFile): Promise<FileReply> {
    const { id, offset, length } = request;
    const { folder, bucket } = this.#shelf;
    const start = Math.min(offset, sizeIn(id));
    const end = Math.min(start + Math.min(length, LIMITS.filePieceBytes), sizeIn(id));
    if (folder.ids.has(id)) {
      const content = await folder.read(id, start, end);
      if (content !== null) return replyOf('done', { content });
      await this.#briefly(this.#job(`verify ${id}`, () => this.#shelf.isIntact(id)));
      return replyOf('busy');
    }
    const content = (await bucket?.read(id, start, end - start)) ?? null;
    if (content !== null) return replyOf('done', { content });
    return this.#isBranch ? this.#forward(request) : replyOf('missing');
  }

  async #write({ id, offset, content }: StoredFile): Promise<FileReply> {
    const { state, init } = this.#context;
    const shelf = this.#shelf;
    if (!isMember(state)) throw new HearsayError('UNAVAILABLE', `${init.name} is not a member yet`);
    const suffices = shelf.bucket !== null || state.membership.configuration.members.length === 1;
    const done = replyOf('done', { offset: sizeIn(id), suffices });
    this.#named.released.add(id);
    if (shelf.folder.received(id) === 0 && (await shelf.isInBucket(id))) return done;
    const shortage = shelf.shortageFor(id);
    if (shortage !== null) throw shortage;
    const held = await shelf.folder.append(id, offset, content);
    const isKept = held === sizeIn(id) ? await this.#briefly(this.#keep(id)) : null;
    return isKept === true
      ? done
      : replyOf('partial', { offset: isKept === null ? held : 0, suffices });
  }

  #keep(id: string): Promise<boolean> {
    return this.#job(`keep ${id}`, async () => {
      const isKept = await this.#shelf.keep(id);
      // A member that misses this offer finds the file by its next search.
      if (isKept) this.#members.ask(requestOf('offer', id)).catch(() => {});
      return isKept;
    });
  }

  /** Returns only the members' reply, so the cache never counts as a copy. */
  async #forward(request: StoredFile): Promise<FileReply> {
    const reply = await this.#members.ask(request);
    const { content } = request.action === 'write' ? request : reply;
    if (content.length > 0)
      await this.#briefly(
        this.#cache(request, content).catch((error: unknown) => this.#diskFailure(error)),
      );
    return reply;
  }

  async #cache({ id, offset }: StoredFile, content: Uint8Array): Promise<void> {
    const shelf = this.#shelf;
    const { folder } = shelf;
    if (sizeIn(id) > this.#quotaBytes || offset > folder.received(id)) return;
    while (shelf.shortageFor(id) !== null) {
      const [oldest] = folder.ids;
      if (oldest === undefined) return;
      await folder.remove(oldest);
    }
    if ((await folder.append(id, offset, content)) === sizeIn(id)) await folder.finish(id);
  }

  /** Lists named files too, so that a backup learns what it lacks. */
  async #list(request: StoredFile): Promise<FileReply> {
    const refresh = (): Promise<boolean> => this.#named.refresh().then(() => true);
    if (request.id === '' && (await this.#briefly(this.#job('list', refresh))) === null)
      return replyOf('busy');
    const further = this.#isBranch ? await this.#members.ask(request) : replyOf('done');
    if (further.outcome === 'busy') return further;
    const ids = new Set(idsIn(further));
    for (const known of [this.#named.ids, this.#shelf.ids])
      for (const id of known) if (id > request.id) ids.add(id);
    return pageOf([...ids].sort());
  }

  /** Joins the running work of this name, or starts it. */
  #job(name: string, work: () => Promise<boolean>): Promise<boolean> {
    const job = this.#jobs.get(name) ?? work().finally(() => this.#jobs.delete(name));
    this.#jobs.set(name, job);
    return job;
  }

  /** Resolves with null if the work takes long. */
  #briefly<Result>(work: Promise<Result>): Promise<Result | null> {
    return new Promise((resolve, reject) => {
      const timer = this.#context.scheduler.after(PATIENCE_MS, () => resolve(null));
      work.finally(() => timer.cancel()).then(resolve, reject);
    });
  }
}
