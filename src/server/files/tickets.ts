/** Signs and checks the URLs that open one file for a while, without a token (rule P7). */

import { HearsayError } from '../../base/errors.js';
import type { FileGrant } from '../../base/file-reference.js';
import { LIMITS } from '../../base/limits.js';
import { show } from '../../base/text/phrases.js';
import {
  drawSecret,
  isSeal,
  keyOf,
  seal,
  type SharedKey,
  signingKey,
} from '../../platform/access/shared-keys.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import { hashIn, sizeIn } from './file-ids.js';

const PURPOSE = 'hearsay-file-ticket';
/** An expiry is rounded up by at most this share of the lifetime. So a URL repeats, and a browser's cache finds it. */
const ROUNDING = 0.25;

type Content = [id: string, type: string, name: string | null, untilS: number];

export interface FileLink {
  /** The path and the query. */
  readonly path: string;
  readonly untilMs: number;
}

export class Tickets {
  readonly #scheduler: Scheduler;
  readonly #shared: () => readonly SharedKey[];
  /** Without a shared key, a ticket counts only at the process that has signed it. */
  readonly #own = [keyOf(drawSecret())];

  constructor(scheduler: Scheduler, shared: () => readonly SharedKey[]) {
    this.#scheduler = scheduler;
    this.#shared = shared;
  }

  get #keys(): readonly SharedKey[] {
    const shared = this.#shared();
    return shared.length > 0 ? shared : this.#own;
  }

  /** Throws HearsayError INVALID for a wrong lifetime. */
  linkTo(scope: string, { id, type, name }: FileGrant, validMs: number): FileLink {
    if (!Number.isInteger(validMs) || validMs < 1 || validMs > LIMITS.fileUrlMs)
      throw new HearsayError(
        'INVALID',
        `validMs must be a whole number from 1 to ${LIMITS.fileUrlMs}, not ${show(validMs)}`,
      );
    const stepS = Math.ceil((validMs * ROUNDING) / 1000);
    const untilS = Math.ceil((this.#scheduler.wallMs() + validMs) / 1000 / stepS) * stepS;
    const content: Content = [id, type, name ?? null, untilS];
    const text = Buffer.from(JSON.stringify(content)).toString('base64url');
    const ticket = `${text}.${seal(signingKey(this.#keys), [PURPOSE, scope, text])}`;
    return { path: `/v1/files/${scope}/${hashIn(id)}?ticket=${ticket}`, untilMs: untilS * 1000 };
  }

  /** Throws HearsayError UNAUTHORIZED unless the ticket is for this file, and still counts. */
  read(ticket: string, scope: string, hash: string): { grant: FileGrant; leftS: number } {
    const [text = '', signature = ''] = ticket.split('.');
    if (!this.#keys.some((key) => isSeal(signature, key, [PURPOSE, scope, text])))
      throw refusal('was changed, or signed with another key');
    const [id, type, name, untilS] = JSON.parse(
      Buffer.from(text, 'base64url').toString(),
    ) as Content;
    if (hashIn(id) !== hash) throw refusal('is for another file');
    const leftS = untilS - this.#scheduler.wallMs() / 1000;
    if (leftS <= 0) throw refusal('has expired');
    return { grant: { id, hash, bytes: sizeIn(id), type, name: name ?? undefined }, leftS };
  }
}

const refusal = (cause: string): HearsayError =>
  new HearsayError('UNAUTHORIZED', `the ticket in this URL ${cause}: ask for a new URL`);
