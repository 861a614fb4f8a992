/** Replaces a watch's answer with its difference from the answer that the watch holds (rule A23). */

import { bytesOf, UTF8_BYTES_MAX } from '../../../base/bytes.js';
import { UNCHANGED } from '../../../base/json/difference.js';
import { findDifference } from '../../../base/json/find-difference.js';
import { LIMITS } from '../../../base/limits.js';
import type { LinkId } from '../../../platform/runtime/links.js';
import type { Answered, ClientQuery } from '../../../wire/messages.js';
import type { ClientAnswer } from '../admission.js';
import { answerDigestOf } from './answer-digest.js';

interface Watch {
  readonly id: number;
  /** The latest request, and the digest that it names as its base. */
  requestId: number;
  named: string;
  /** The digest of the latest value that this watch was sent. */
  sent: string | null;
}

interface Client {
  readonly watches: Map<number, Watch>;
  /** The watches that wait for an answer, by the id of their request. */
  readonly asking: Map<number, Watch>;
}

/** A value that some watches hold. */
interface Base {
  readonly value: unknown;
  readonly holders: Set<Watch>;
  /** The memory of the value and of the difference. */
  bytes: number;
  /** The latest difference from this value, which the other holders need too. Absent if the whole answer is shorter. */
  next: { readonly digest: string; readonly difference: string | undefined } | null;
}

/** A difference of this many characters certainly fits into a message. */
const LONGEST = LIMITS.messageBytes / (UTF8_BYTES_MAX + 1);

const UNCHANGED_TEXT = JSON.stringify(UNCHANGED);

export class Differences {
  readonly #clients = new Map<LinkId, Client>();
  /** By digest, oldest first. */
  readonly #bases = new Map<string, Base>();
  #bytes = 0;

  /** The memory of all bases. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Notes an admitted request. A watch that names no base gets whole answers. */
  onRequest(link: LinkId, { requestId, watch: asked }: ClientQuery): void {
    if (asked?.base === undefined) return;
    const { id, base: named } = asked;
    const client: Client = this.#clients.get(link) ?? { watches: new Map(), asking: new Map() };
    const watch = client.watches.get(id) ?? { id, requestId, named, sent: null };
    this.#endRequest(client, watch);
    watch.requestId = requestId;
    watch.named = named;
    this.#clients.set(link, client);
    client.watches.set(id, watch);
    client.asking.set(requestId, watch);
  }

  /** Returns the message to send in place of any answer to a client. */
  shorten(link: LinkId, message: ClientAnswer): ClientAnswer {
    const client = this.#clients.get(link);
    const watch = client?.asking.get(message.requestId);
    if (client === undefined || watch === undefined) return message;
    this.#endRequest(client, watch);
    if (message.kind === 'answered') return this.#answer(watch, message);
    // The failure may have ended the watch, or kept it from starting.
    this.#remove(client, watch);
    return message;
  }

  /** How much this value adds to the answer of a request. */
  sizeFor(link: LinkId, requestId: number, value: unknown): number {
    const watch = this.#clients.get(link)?.asking.get(requestId);
    return (watch && this.#differenceFor(watch, value))?.length ?? answerDigestOf(value).bytes;
  }

  unwatch(link: LinkId, id: number): void {
    const client = this.#clients.get(link);
    const watch = client?.watches.get(id);
    if (client !== undefined && watch !== undefined) this.#remove(client, watch);
  }

  onClientDown(link: LinkId): void {
    for (const watch of this.#clients.get(link)?.watches.values() ?? []) this.#release(watch);
    this.#clients.delete(link);
  }

  #answer(watch: Watch, answer: Answered): Answered {
    const { requestId, guarantee, timestamp, latest, value, includes, claimsDigest } = answer;
    const { digest } = answerDigestOf(value);
    const difference = this.#differenceFor(watch, value);
    this.#hold(watch, digest, value);
    return {
      kind: 'answered',
      requestId,
      guarantee,
      timestamp,
      latest,
      value: difference === undefined ? value : null,
      digest,
      ...(difference === undefined ? null : { difference }),
      ...(includes === undefined ? null : { includes }),
      ...(answer.found === undefined ? null : { found: answer.found }),
      ...(answer.receipts === undefined ? null : { receipts: answer.receipts }),
      ...(claimsDigest === undefined ? null : { claimsDigest }),
    };
  }

  #differenceFor({ named, sent }: Watch, value: unknown): string | undefined {
    const { digest, bytes } = answerDigestOf(value);
    if (named === digest) return UNCHANGED_TEXT;
    // A difference from any other base would reveal that another user has such an answer.
    const base = named === sent ? this.#bases.get(named) : undefined;
    if (base === undefined) return undefined;
    if (base.next?.digest === digest) return base.next.difference;
    const steps = findDifference(base.value, value);
    const text = steps === null ? undefined : JSON.stringify(steps);
    const difference =
      text !== undefined && text.length < Math.min(bytes, LONGEST) ? text : undefined;
    this.#resize(base, bytesOf(difference) - bytesOf(base.next?.difference));
    base.next = { digest, difference };
    return difference;
  }

  #hold(watch: Watch, digest: string, value: unknown): void {
    if (watch.sent !== digest) this.#release(watch);
    watch.sent = digest;
    const known = this.#bases.get(digest);
    if (known !== undefined) known.holders.add(watch);
    else {
      const base = { value, holders: new Set([watch]), bytes: 0, next: null };
      this.#bases.set(digest, base);
      this.#resize(base, bytesOf(value));
    }
    if (this.#bytes <= LIMITS.baseBytes) return;
    for (const [oldest, base] of this.#bases) {
      this.#drop(oldest, base);
      if (this.#bytes <= LIMITS.baseBytes) return;
    }
  }

  #release(watch: Watch): void {
    if (watch.sent === null) return;
    const base = this.#bases.get(watch.sent);
    if (base?.holders.delete(watch) === true && base.holders.size === 0)
      this.#drop(watch.sent, base);
  }

  #resize(base: Base, bytes: number): void {
    base.bytes += bytes;
    this.#bytes += bytes;
  }

  #drop(digest: string, base: Base): void {
    this.#bases.delete(digest);
    this.#bytes -= base.bytes;
  }

  #endRequest({ asking }: Client, watch: Watch): void {
    if (asking.get(watch.requestId) === watch) asking.delete(watch.requestId);
  }

  #remove(client: Client, watch: Watch): void {
    this.#endRequest(client, watch);
    client.watches.delete(watch.id);
    this.#release(watch);
  }
}
