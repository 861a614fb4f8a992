/** The clients that are connected by a socket: who each is, what it may ask, and how often. */

import { HearsayError } from '../../base/errors.js';
import type { SessionId } from '../../base/ids.js';
import { expectOwnSession } from '../../base/session-owner.js';
import { NOT_PUBLIC } from '../../base/text/token-needed.js';
import type { Visitor } from '../../platform/ports/visitor.js';
import type { LinkId } from '../../platform/runtime/links.js';
import type { ClientToFrontend, Message } from '../../wire/messages.js';
import { ClientRate } from '../shared/client-rate.js';
import { objectionToOperator, objectionToReader } from '../shared/operator-guard.js';
import type { ClientRequest, Sender } from './admission.js';
import { OwnPages } from './own-pages.js';

/** What each message asks of an operator, or null if every client may send it. A new message must choose. */
const OPERATOR_ACTIONS: Readonly<Record<ClientToFrontend['kind'], string | null>> = {
  'client-update': null,
  'client-query': null,
  'abort-query': null,
  'client-lookup': null,
  'client-file': null,
  'get-time': null,
  'renew-token': null,
  unwatch: null,
  'status-request': null,
  'set-status': 'setting a status',
  'change-members': 'changing the members',
  'set-credential': 'enrolling or revoking a branch',
  recover: 'a recovery',
  rebuild: 'rebuilding a replica',
  'stored-file': 'copying all files',
  'get-backup': 'a backup',
  unsettled: 'handling unsettled updates',
  'get-failed-updates': 'listing failed updates',
  inspect: 'looking inside a replica',
  'get-faults': 'listing the errors of service code',
  'stop-query': 'stopping a query',
  'get-changes': 'the change feed',
  control: 'stopping and starting processes',
  watch: 'the event log',
};

/** All that a guest may send (rule A51). */
const FOR_GUESTS: ReadonlySet<Message['kind']> = new Set([
  'client-query',
  'abort-query',
  'unwatch',
]);

interface Client {
  /** Null without tokens. */
  readonly visitor: Visitor | null;
  /** The origin of a web page that this front end did not serve. */
  readonly crossOrigin: string | null;
  /** A proxy hides the advertised addresses of front ends from this client. */
  readonly isProxied: boolean;
  /** The session that was checked last. Most clients use only one. */
  ownSession?: SessionId;
}

export class ClientAccess {
  readonly ownPages = new OwnPages();
  readonly #connections = new Map<LinkId, Client>();
  readonly #greeted = new Set<LinkId>();
  readonly #rate: ClientRate | null;

  /** `rate` is the limit of requests a second for each connection. By default there is no limit. */
  constructor(rate?: number) {
    this.#rate = rate === undefined ? null : new ClientRate(rate);
  }

  /** Records who has opened a connection, before its hello. */
  meet(link: LinkId, client: Client): void {
    this.#connections.set(link, client);
  }

  add(link: LinkId): void {
    this.#greeted.add(link);
  }

  delete(link: LinkId): void {
    this.#connections.delete(link);
    this.#greeted.delete(link);
  }

  /** The clients that have said hello. */
  [Symbol.iterator](): Iterator<LinkId> {
    return this.#greeted.values();
  }

  isProxied(link: LinkId): boolean {
    return this.#connections.get(link)?.isProxied === true;
  }

  /** Returns undefined unless the client is a guest. */
  guestAddressOf(link: LinkId): string | undefined {
    return this.#connections.get(link)?.visitor?.guestAddress;
  }

  senderAt(link: LinkId): Sender {
    const { visitor = null, crossOrigin = null } = this.#connections.get(link) ?? {};
    return { visitor, isCrossOrigin: crossOrigin !== null && !this.ownPages.has(crossOrigin) };
  }

  /** Returns the reason why the client may not send this message, or null. */
  objectionTo(link: LinkId, message: Message): HearsayError | null {
    if (this.guestAddressOf(link) !== undefined)
      return FOR_GUESTS.has(message.kind) ? null : new HearsayError('UNAUTHORIZED', NOT_PUBLIC);
    const isExport =
      (message.kind === 'get-backup' && message.rows != null) ||
      (message.kind === 'stored-file' && message.action === 'read');
    if (isExport) return objectionToReader(this.senderAt(link), 'an export');
    const action = OPERATOR_ACTIONS[message.kind as ClientToFrontend['kind']];
    return action ? objectionToOperator(this.senderAt(link), action) : null;
  }

  /** Throws HearsayError UNAUTHORIZED if a request uses or tracks the update ids of another user (rule A33). */
  expectOwnIds(link: LinkId, request: ClientRequest): void {
    const client = this.#connections.get(link);
    if (!client?.visitor || request.kind === 'client-lookup') return;
    if (request.kind === 'client-query')
      for (const sought of request.seeks ?? [])
        expectOwnSession(sought.session, client.visitor.user);
    const session = request.kind === 'client-update' ? request.session : request.tracks;
    if (session === undefined || session === client.ownSession) return;
    expectOwnSession(session, client.visitor.user);
    client.ownSession = session;
  }

  /** Throws HearsayError OVERLOADED above the rate. */
  expectRate(link: LinkId, nowMs: number): void {
    this.#rate?.take(this.#connections.get(link), nowMs);
  }
}
