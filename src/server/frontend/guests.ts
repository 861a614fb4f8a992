/** Admits guests, the clients without a token, to the public queries alone, and bounds their load (rule A51). */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { OperationDescription } from '../../base/operation-description.js';
import { NOT_PUBLIC, TOKEN_NEEDED } from '../../base/text/token-needed.js';
import type { LinkId } from '../../platform/runtime/links.js';
import { checkArguments } from '../../wire/arguments.js';
import { withGuestMark } from '../../wire/guest-mark.js';
import type { ClientQuery } from '../../wire/messages.js';
import type { ClientRequest } from './admission.js';
import { GuestShares } from './guest-shares.js';

interface GuestsInit {
  readonly operations: readonly OperationDescription[];
  /** The requests a second of all guests. */
  readonly rate: number;
  /** The weight of each client's open requests, as the core counts them. */
  readonly openRequests: ReadonlyMap<LinkId, number>;
}

export class Guests {
  /** The public queries. */
  readonly operations: readonly OperationDescription[];
  readonly #openRequests: GuestsInit['openRequests'];
  /** The address of each socket or HTTP request of a guest. */
  readonly #addresses = new Map<LinkId, string>();
  /** Those that may have an open request. */
  readonly #asking = new Map<LinkId, string>();
  /** Ends the count of each socket. */
  readonly #sockets = new Map<LinkId, () => void>();
  readonly #connections = new GuestShares(LIMITS.guestConnections, 'connections');
  readonly #watches = new GuestShares(LIMITS.guestWatches, 'watches');
  readonly #waiting = new GuestShares(LIMITS.guestRequests, 'open requests');
  readonly #inSecond: GuestShares;
  #second = 0;

  constructor({ operations, rate, openRequests }: GuestsInit) {
    this.operations = operations.filter((each) => each.public === true);
    this.#openRequests = openRequests;
    this.#inSecond = new GuestShares(rate, 'requests a second (--guest-rate)');
  }

  /** Throws HearsayError UNAUTHORIZED for any name but a public query's. */
  expectPublic(operation: string): void {
    if (!this.operations.some(({ name }) => name === operation))
      throw new HearsayError('UNAUTHORIZED', NOT_PUBLIC);
  }

  /** Counts a socket until `forget`. Returns why there is no room for it, or null. */
  addSocket(link: LinkId, address: string): HearsayError | null {
    const error = this.#connections.whyFull(address);
    if (error === null) this.#sockets.set(link, this.#connections.take(address));
    return error;
  }

  /** Counts an HTTP request until the returned function is called. Throws HearsayError OVERLOADED. */
  addHttpRequest(address: string, nowMs: number): () => void {
    this.expectRate(address, nowMs);
    return this.#connections.take(address);
  }

  /** Counts a request. Throws HearsayError OVERLOADED. */
  expectRate(address: string, nowMs: number): void {
    const second = Math.floor(nowMs / 1000);
    if (second !== this.#second) this.#inSecond.clear();
    this.#second = second;
    this.#inSecond.take(address);
  }

  /** Returns the query that runs for a guest's request. Throws HearsayError. */
  queryOf(client: LinkId, address: string, request: ClientRequest): ClientQuery {
    if (request.kind !== 'client-query') throw new HearsayError('UNAUTHORIZED', NOT_PUBLIC);
    this.expectPublic(request.operation);
    // These fields would show the updates of users, or the names of replicas.
    const { tracks, seeks, replica } = request;
    if (request.user !== '' || (tracks ?? seeks ?? replica) !== undefined)
      throw new HearsayError('UNAUTHORIZED', TOKEN_NEEDED);
    const args = withGuestMark(request.args);
    // A replica would close its link for arguments that the mark has made too large.
    checkArguments(args);
    this.#addresses.set(client, address);
    return { ...request, args };
  }

  /** Counts a watch if the client is a guest, until the returned function is called. */
  watch(client: LinkId, weight: number): (() => void) | HearsayError | null {
    const address = this.#addresses.get(client);
    if (address === undefined) return null;
    return this.#watches.whyFull(address) ?? this.#watches.take(address, weight);
  }

  /** Returns why the core must not get a further query of this client, or null. */
  whyNotRun(client: LinkId): HearsayError | null {
    const address = this.#addresses.get(client);
    if (address === undefined) return null;
    this.#waiting.clear();
    for (const [other, itsAddress] of this.#asking) {
      const weight = this.#openRequests.get(other);
      if (weight === undefined) this.#asking.delete(other);
      else this.#waiting.add(itsAddress, weight);
    }
    this.#asking.set(client, address);
    return this.#waiting.whyFull(address);
  }

  forget(client: LinkId): void {
    this.#addresses.delete(client);
    this.#sockets.get(client)?.();
    this.#sockets.delete(client);
  }
}
