/**
 * The way to a cluster, for a client and for an offline store. A link logs in, stays connected to a front end of its own
 * cluster, and matches replies to questions. It sends each question once. Its owner, too, receives every message.
 */

import { HearsayError } from '../base/errors.js';
import { withoutScheme } from '../platform/runtime/address-book.js';
import { Questions } from '../platform/runtime/questions.js';
import { UNKNOWN_CLUSTER } from '../wire/messages/hello.js';
import type {
  ClientToFrontend,
  Failed,
  FrontendHello,
  FrontendToClient,
} from '../wire/messages.js';
import {
  type ClientComponents,
  type ConnectionHandlers,
  FrontendConnection,
} from './frontend-connection.js';
import { Login, type LoginHandlers, type LoginOptions } from './login.js';
import { OwnCluster } from './own-cluster.js';

export const DISCONNECTED = 'the front end disconnected';
export const REPLACED = 'another cluster has replaced the cluster that received this request';

interface LinkInit extends Omit<ConnectionHandlers, 'objectionTo' | 'mayMove'>, LoginHandlers {
  readonly components: ClientComponents;
  readonly addresses: readonly string[];
  readonly options: LoginOptions & { readonly timeoutMs: number };
  /** The id of the first question. The owner may use lower ids for requests of its own. */
  readonly firstId?: number;
  /** The owner has seen something of its cluster, or may have written to it. */
  readonly hasPast: () => boolean;
  /** Returns a further reason to skip this front end, or null. */
  readonly objectionTo?: ConnectionHandlers['objectionTo'];
  readonly mayMove: (isOverdue: boolean, hasQuestions: boolean) => boolean;
  /** Another cluster, or a restored one, has replaced the owner's cluster. */
  readonly onClusterChanged?: (why: string, isRestored: boolean, isRefilled: boolean) => void;
}

export class Link {
  readonly login: Login;
  readonly cluster: OwnCluster;
  readonly connection: FrontendConnection;
  readonly #init: LinkInit;
  readonly #questions: Questions<FrontendToClient>;
  /** Sends the questions that were asked between two connections, as during a move to a nearer front end. */
  readonly #unsent = new Map<number, () => void>();

  /** Starts to connect. */
  constructor(init: LinkInit) {
    const { components, addresses, options } = init;
    const { scheduler } = components;
    const { token = '', nextToken, isGuest, timeoutMs, reconnect } = options;
    this.#init = init;
    this.#questions = new Questions(init.firstId);
    this.cluster = new OwnCluster(init.onClusterChanged);
    this.cluster.lost(scheduler.monotonicMs());
    const renew = (next: string): void =>
      this.connection.send({ kind: 'renew-token', token: next });
    this.login = new Login({ ...init, scheduler, token, nextToken, isGuest, timeoutMs, renew });
    const how = { login: this.login, reconnect };
    this.connection = new FrontendConnection(components, addresses, how, {
      ...init,
      objectionTo: (hello, address) =>
        init.objectionTo?.(hello, address) ?? this.#objectionTo(hello, address),
      mayMove: (isOverdue) => init.mayMove(isOverdue, this.#questions.size > 0),
      onUp: (hello, address) => {
        init.onUp(hello, address);
        for (const send of this.#unsent.values()) send();
      },
      onDown: (why) => {
        this.#questions.failAll(DISCONNECTED);
        this.cluster.lost(scheduler.monotonicMs());
        init.onDown(why);
      },
      onMessage: (message) => {
        init.onMessage(message);
        if ('requestId' in message) this.#questions.end(message.requestId, message);
      },
    });
  }

  /**
   * Resolves with the front end's reply, which may be `failed`. Rejects with HearsayError if no reply comes: TIMEOUT
   * after `timeoutMs`, or UNAVAILABLE when the connection ends.
   */
  ask<Reply extends FrontendToClient>(
    make: (requestId: number) => ClientToFrontend,
    timeoutMs: number,
  ): Promise<Reply | Failed> {
    return new Promise((resolve, reject) => {
      this.login.beforeRequest();
      const id = this.#questions.open((outcome) => {
        timer.cancel();
        this.#unsent.delete(id);
        if (outcome instanceof HearsayError) reject(outcome);
        else resolve(outcome as Reply | Failed);
      });
      const timer = this.#init.components.scheduler.after(timeoutMs, () =>
        this.#questions.end(
          id,
          new HearsayError('TIMEOUT', 'the front end did not answer in time'),
        ),
      );
      this.#sendWhenConnected(id, make(id));
    });
  }

  close(why: string): Promise<void> {
    this.#questions.failAll(why);
    return this.connection.close();
  }

  #sendWhenConnected(id: number, question: ClientToFrontend): void {
    const { connection } = this;
    if (connection.address !== null) return connection.send(question);
    const clusterId = connection.frontend?.cluster.clusterId ?? UNKNOWN_CLUSTER;
    this.#unsent.set(id, () => {
      if (clusterId === UNKNOWN_CLUSTER || clusterId === connection.frontend?.cluster.clusterId)
        return connection.send(question);
      this.#questions.end(id, new HearsayError('UNAVAILABLE', REPLACED));
    });
  }

  #objectionTo({ cluster }: FrontendHello, address: string): string | null {
    const { components, hasPast, onDelay } = this.#init;
    // A front end that has just started cannot show yet whether it serves the cluster that was asked.
    const isTooEarly = cluster.clusterId === UNKNOWN_CLUSTER && this.#unsent.size > 0;
    const why = this.cluster.objectionTo({
      cluster,
      address: withoutScheme(address),
      known: this.connection.addresses,
      hasPast: isTooEarly || hasPast(),
      nowMs: components.scheduler.monotonicMs(),
    });
    if (why !== null) onDelay?.(why);
    return why;
  }
}

export const errorOf = ({ code, message, definite, issues }: Failed): HearsayError =>
  new HearsayError(code, message, { definite, issues });
