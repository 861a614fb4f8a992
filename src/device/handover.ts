/** Decides when the cluster answers a group's queries in place of the rows, and makes those rows at least as new as its answers (rule A53). */

import type { RowsAnswer, WithLayouts } from '../base/rows/rows-query.js';
import type { TabContext } from '../offline/context.js';
import type { Answered, Failed } from '../wire/messages.js';
import { type Ask, partsIn } from './scope-copies.js';

/** Fewer rows arrive about as fast as the cluster's answer, and also work without a network. */
const PROMPT_ROWS = 2000;
/** Unless the link or the download of SQLite is slow. */
const PATIENCE_MS = 2000;

type Fetch = (head: Answered, ask: Ask) => Promise<Answered | Failed>;

const isLarge = (answer: RowsAnswer): boolean =>
  answer.kind === 'preparing' ||
  (partsIn(answer) ?? []).reduce((sum, { count }) => sum + count, 0) > PROMPT_ROWS;

export class Handover {
  readonly #context: TabContext;
  readonly #serviceVersion: number;
  /** Returns the position of the group's answer in the store's log. */
  readonly #position: () => number | undefined;
  /** Null unless a slow download is under way, or was interrupted. */
  #opened: { readonly position: number | undefined } | null = null;
  #hasOtherReplica = false;

  constructor(context: TabContext, serviceVersion: number, position: () => number | undefined) {
    this.#context = context;
    this.#serviceVersion = serviceVersion;
    this.#position = position;
  }

  /** Whether a query may show a further answer of the cluster. Another tab's rows end that too, because a new tab would show those. */
  get isOpen(): boolean {
    const isAwaited = this.#opened !== null && this.#opened.position === this.#position();
    return isAwaited && !this.isOtherVersion;
  }

  /** The answers of another version may have other columns or units. */
  get isOtherVersion(): boolean {
    const version = this.#context.link.frontend?.cluster.serviceVersion[1];
    return this.#hasOtherReplica || (version ?? this.#serviceVersion) !== this.#serviceVersion;
  }

  /** Runs `fetch` for a group that has no rows to show. */
  async download(head: Answered, ask: Ask, fetch: Fetch): Promise<Answered | Failed> {
    const { scheduler, onChangeSoon } = this.#context;
    const position = this.#position();
    const open = (): void => {
      this.#opened = { position };
      onChangeSoon();
    };
    const askAndNote: Ask = async (request) => this.#noteVersion(await ask(request));
    this.#hasOtherReplica = false;
    this.#noteVersion(head);
    if (isLarge(head.value as RowsAnswer)) open();
    const timer = scheduler.after(PATIENCE_MS, open);
    const reply = await fetch(head, askAndNote).finally(() => timer.cancel());
    if (this.#opened === null || reply.kind === 'failed') return reply;
    this.#opened = null;
    // This request depends on all answers that the queries have shown.
    const latest = await ask({});
    return latest.kind === 'failed' ? latest : fetch(latest, ask);
  }

  #noteVersion(reply: Answered | Failed): Answered | Failed {
    const { layouts = {} } = reply.kind === 'answered' ? (reply.value as WithLayouts) : {};
    this.#hasOtherReplica ||= Object.values(layouts).some(
      ({ version }) => version !== this.#serviceVersion,
    );
    return reply;
  }
}
