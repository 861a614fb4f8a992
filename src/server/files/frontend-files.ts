/** Checks a client's right to a file, and passes its pieces on. A front end stores nothing. */

import { assert } from '../../base/assert.js';
import { HearsayError } from '../../base/errors.js';
import { FILE, type FileGrant } from '../../base/file-reference.js';
import type { SessionId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import { RequestEnd } from '../../base/request-signal.js';
import { VectorTimestamp } from '../../timestamp/vector-timestamp.js';
import type { Arguments } from '../../wire/messages.js';
import type { ClientFile, FileReply, StoredFile } from '../../wire/messages/files.js';
import type { Sender } from '../frontend/admission.js';
import type { FilesHost, FilesPart } from '../frontend/files-part.js';
import { Holders } from './holders.js';
import { type Ask, replyOf, requestOf } from './pieces.js';

const GRANT_MS = 8000;

export class FrontendFiles implements FilesPart {
  readonly holders: Holders;
  readonly #host: FilesHost;
  readonly #session: SessionId;
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  constructor(host: FilesHost, session: SessionId) {
    this.#host = host;
    this.#session = session;
    const replicasFor: FilesHost['replicasFor'] = (id) => {
      const links = host.replicasFor(id).filter((link) => host.links.supports(link, 'files'));
      if (links.length > 0) return links;
      throw new HearsayError(
        'UNAVAILABLE',
        'no replica with files can be reached; see hearsay status',
      );
    };
    this.holders = new Holders({ ...host, replicasFor });
  }

  /** Checks no right. */
  readonly ask: Ask = (request) => this.#inTurn(() => this.holders.ask(request));

  /** The driver has checked that only an operator sends `stored-file`. */
  answer(request: ClientFile | StoredFile, sender: Sender): Promise<FileReply> {
    if (request.kind === 'stored-file') return this.ask(request);
    return this.#inTurn(async () => {
      const grant = await this.grant(request.file, request.user, sender);
      return grant === null
        ? replyOf('unnamed')
        : this.holders.ask(requestOf(request.action, grant.id, request));
    });
  }

  /** Returns null if no row of the scope names the file. Rejects with UNAUTHORIZED if the user may not hold the scope. */
  async grant(args: Arguments, user: string, sender: Partial<Sender>): Promise<FileGrant | null> {
    const { zero } = VectorTimestamp;
    const answer = await this.#host.here.ask(
      {
        kind: 'client-query',
        requestId: 1,
        session: this.#session,
        prev: zero,
        alternative: zero,
        consistency: 'auto',
        operation: FILE.name,
        args,
        user,
        timeoutMs: GRANT_MS,
      },
      new RequestEnd(),
      sender,
    );
    if (answer.kind === 'failed') throw new HearsayError(answer.code, answer.message);
    assert(answer.kind === 'answered', `a query was answered with ${answer.kind}`);
    return (answer.value ?? null) as FileGrant | null;
  }

  /** Updates share the links to the replicas, so only a few pieces travel at a time. */
  async #inTurn(work: () => Promise<FileReply>): Promise<FileReply> {
    if (this.#running < LIMITS.filePieces) this.#running++;
    else if (this.#waiting.length < LIMITS.waitingFilePieces)
      await new Promise<void>((resolve) => void this.#waiting.push(resolve));
    else throw new HearsayError('OVERLOADED', 'too many files are in transit: try again in 1 s');
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      else next();
    }
  }
}
