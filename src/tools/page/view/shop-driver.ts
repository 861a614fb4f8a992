/** Drives the shop model for the page: sends its requests through a client, and applies the replies. */

import { HearsayError, type PageClient } from '../../../browser.js';
import type { Question } from '../../shop/answers.js';
import { followShop } from '../../shop/follow.js';
import {
  EMPTY_SHOP,
  type Failure,
  finishQuery,
  finishUpdate,
  type Instructions,
  maySend,
  noteMajority,
  obstacleTo,
  questionOf,
  type Reply,
  type ShopModel,
  type ShopOperations,
  shopOperations,
  type ShopUpdate,
  STALE_AFTER,
  startQuery,
  startUpdate,
  wasNotSent,
} from '../../shop/model.js';
import type { Arguments } from '../../../wire/messages.js';

const INSTRUCTIONS: Instructions = {
  reload: 'press Reload',
  checkOrders: 'check the order history',
};

export interface PageShop extends ShopModel {
  readonly tipText: string;
  /** Whether the notice belongs beside the details form instead of the order. */
  readonly isNoticeAtDetails: boolean;
}

export class ShopDriver {
  shop: PageShop = { ...EMPTY_SHOP, tipText: '', isNoticeAtDetails: false };
  readonly #client: PageClient;
  readonly #operations: ShopOperations;
  readonly #onChange: () => void;
  #nextId = 1;
  /** Ends the latest update. */
  #aborter = new AbortController();

  constructor(client: PageClient, onChange: () => void) {
    this.#client = client;
    // The page shows the shop only for a service that has these operations.
    this.#operations = shopOperations(client.operations) as ShopOperations;
    this.#onChange = onChange;
  }

  /** Loads the shop, and keeps it current. Returns a function that stops. */
  start(): () => void {
    this.reload();
    return followShop(this.#client, (question) => void this.#query(question));
  }

  reload(): void {
    this.#apply({ notice: null });
    for (const question of ['motd', 'menu', 'deliveries', 'orders', 'details'] as const)
      void this.#query(question);
  }

  /** Changes the cart, the delivery or the tip, and fetches the new price. */
  changeOrder(change: Partial<PageShop>): void {
    this.#apply(change);
    void this.#query('cost');
  }

  noteMajority(lacksMajority: boolean): void {
    this.#apply(noteMajority(this.shop, lacksMajority));
  }

  /** Sends an update, unless another must finish first. Returns whether it succeeded, once the answers show it. */
  async send(update: ShopUpdate, args: Arguments): Promise<boolean> {
    const operation = this.#operations[update.kind];
    if (!maySend(this.shop, update)) return false;
    const isNoticeAtDetails = update.kind === 'register';
    const notice = obstacleTo(this.shop, update);
    if (notice !== null) {
      this.#apply({ notice, isNoticeAtDetails });
      return false;
    }
    this.#aborter.abort(new HearsayError('UNAVAILABLE', 'a later update has replaced this one'));
    this.#aborter = new AbortController();
    const { signal } = this.#aborter;
    this.#apply({ ...startUpdate(update, this.#nextId++), isNoticeAtDetails });
    const timer = setInterval(() => this.#countSecond(), 1000);
    const reply = await this.#client
      .update(operation.name, args, { signal })
      .then(({ result }): Reply => ({ kind: 'done', result }), failureOf)
      .finally(() => clearInterval(timer));
    if (signal.aborted) return false;
    this.#apply(finishUpdate(this.shop, update, reply, INSTRUCTIONS));
    if (update.kind === 'order' && reply.kind === 'done') this.#apply({ tipText: '' });
    await Promise.all(STALE_AFTER[update.kind].map((question) => this.#query(question)));
    return reply.kind === 'done';
  }

  async #query(question: Question): Promise<void> {
    const id = this.#nextId++;
    const { change, args } = startQuery(this.shop, question, id);
    this.#apply(change);
    if (args === null) return;
    const reply = await this.#client
      .query(question, args)
      .then(({ value }): Reply => ({ kind: 'value', value }), failureOf);
    if (questionOf(this.shop, id) === undefined) return;
    if (wasNotSent(reply)) return this.#query(question);
    this.#apply(finishQuery(this.shop, question, reply, INSTRUCTIONS));
    // The price needs a delivery option.
    if (question === 'deliveries') await this.#query('cost');
  }

  #countSecond(): void {
    const { sent } = this.shop;
    if (sent !== null) this.#apply({ sent: { ...sent, seconds: sent.seconds + 1 } });
  }

  #apply(change: Partial<PageShop>): void {
    this.shop = { ...this.shop, ...change };
    this.#onChange();
  }
}

function failureOf(error: unknown): Failure {
  if (!(error instanceof HearsayError)) throw error;
  const { code, message, definite } = error;
  return { kind: 'failed', code, message, definite };
}
