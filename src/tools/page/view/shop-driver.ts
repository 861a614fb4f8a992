/** Drives the shop model for the page: sends its requests through a client, and applies the replies. */

import { type ArgumentIssue, HearsayError, type PageClient } from '../../../browser.js';
import type { Question } from '../../shop/answers.js';
import { followShop } from '../../shop/follow.js';
import {
  EMPTY_SHOP,
  type Failure,
  finishQuery,
  finishUpdate,
  type Instructions,
  isBillOutdated,
  maySend,
  type Notice,
  noteMajority,
  obstacleTo,
  questionOf,
  readTip,
  type Reply,
  type ShopModel,
  type ShopOperations,
  shopOperations,
  type ShopUpdate,
  STALE_AFTER,
  startQuery,
  startUpdate,
  unknownOutcome,
  wasNotSent,
} from '../../shop/model.js';
import type { Arguments } from '../../../wire/messages.js';
import { readStored, store } from './use-stored.js';

const INSTRUCTIONS: Instructions = {
  reload: 'press Reload',
  checkOrders: 'check the order history',
};

export interface PageShop extends ShopModel {
  readonly tipText: string;
  /** Whether the notice belongs beside the details form instead of the order. */
  readonly isNoticeAtDetails: boolean;
  /** The warning that the cart may have been ordered. It outlasts all notices, because the cart invites a second order. */
  readonly doubt: string | null;
  /** The fields that the latest update's rejection has named. */
  readonly issues: readonly ArgumentIssue[];
}

/** What a tab keeps of each user's shop through a reload. */
interface KeptShop extends Pick<PageShop, 'delivery' | 'tipText' | 'isNoticeAtDetails' | 'doubt'> {
  readonly cart: readonly (readonly [item: string, quantity: number])[];
  /** The warning of an unknown outcome. */
  readonly notice: Notice | null;
}

function keptOf(shop: PageShop): KeptShop {
  const { cart, delivery, tipText, isNoticeAtDetails, sent, notice, doubt } = shop;
  const warning =
    sent === null ? notice : unknownOutcome(sent, 'the page was reloaded', INSTRUCTIONS);
  const kept = { cart: [...cart], delivery, tipText, isNoticeAtDetails, doubt };
  if (!warning?.isSticky) return { ...kept, notice: null };
  return { ...kept, ...(sent?.kind === 'order' ? asDoubt(warning) : { notice: warning }) };
}

const asDoubt = ({ text }: Notice) => ({ doubt: text, notice: null });

function shopOf(kept: KeptShop | null): PageShop {
  const empty = { ...EMPTY_SHOP, tipText: '', isNoticeAtDetails: false, doubt: null, issues: [] };
  if (kept === null) return empty;
  return { ...empty, ...kept, cart: new Map(kept.cart), tip: readTip(kept.tipText) };
}

export class ShopDriver {
  shop: PageShop;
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
    this.shop = shopOf(readStored(`shop ${client.user}`));
  }

  /** Loads the shop, and keeps it current. Returns a function that stops. */
  start(): () => void {
    this.#load();
    return followShop(
      this.#client,
      (question) => void this.#query(question),
      () => this.shop.failed,
    );
  }

  reload(): void {
    this.#apply({ notice: null });
    this.#load();
  }

  /** Changes the cart, the delivery or the tip, and fetches the new price. */
  changeOrder(change: Partial<PageShop>): void {
    const { notice, isNoticeAtDetails } = this.shop;
    // A complaint about the earlier order ends with that order.
    const isOver = notice?.role !== 'good' && !notice?.isSticky && !isNoticeAtDetails;
    this.#apply({ ...change, notice: isOver ? null : notice });
    void this.#query('cost');
  }

  /** Takes the user's word on the order whose outcome was unknown. */
  endDoubt(wasPlaced: boolean): void {
    this.#apply({ doubt: null });
    if (wasPlaced) this.changeOrder({ cart: new Map(), tipText: '', tip: 0 });
  }

  /** Ends the complaints about these fields of the details. */
  editDetails(names: readonly string[]): void {
    const issues = this.shop.issues.filter(({ path }) => !names.includes(String(path[0])));
    if (issues.length === this.shop.issues.length) return;
    this.#apply({ issues, ...(issues.length === 0 && { notice: null }) });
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
    this.#apply({ ...startUpdate(update, this.#nextId++), isNoticeAtDetails, issues: [] });
    const timer = setInterval(() => this.#countSecond(), 1000);
    const reply = await this.#client
      .update(operation.name, args, { signal })
      .then(({ result }): Reply => ({ kind: 'done', result }), failureOf)
      .finally(() => clearInterval(timer));
    if (signal.aborted) return false;
    this.#apply(finishUpdate(this.shop, update, reply, INSTRUCTIONS));
    if (reply.kind === 'failed') this.#apply({ issues: reply.issues ?? [] });
    if (update.kind === 'order' && reply.kind === 'done') this.#apply({ tipText: '', doubt: null });
    if (update.kind === 'order' && this.shop.notice?.isSticky)
      this.#apply(asDoubt(this.shop.notice));
    await Promise.all(STALE_AFTER[update.kind].map((question) => this.#query(question)));
    return reply.kind === 'done';
  }

  #load(): void {
    for (const question of ['motd', 'menu', 'deliveries', 'orders', 'details'] as const)
      void this.#query(question);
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
    const finished = finishQuery(this.shop, question, reply, INSTRUCTIONS);
    const hasNews = finished.notice !== this.shop.notice;
    this.#apply({ ...finished, ...(hasNews && { isNoticeAtDetails: false }) });
    // The price needs a delivery option, and follows the menu.
    if (question === 'deliveries' || (question === 'menu' && isBillOutdated(this.shop)))
      await this.#query('cost');
  }

  #countSecond(): void {
    const { sent } = this.shop;
    if (sent !== null) this.#apply({ sent: { ...sent, seconds: sent.seconds + 1 } });
  }

  #apply(change: Partial<PageShop>): void {
    this.shop = { ...this.shop, ...change };
    store(`shop ${this.#client.user}`, keptOf(this.shop));
    this.#onChange();
  }
}

function failureOf(error: unknown): Failure {
  if (!(error instanceof HearsayError)) throw error;
  const { code, message, definite, issues } = error;
  return { kind: 'failed', code, message, definite, issues };
}
