/** Asks a cluster that was restored from a backup which of the store's done updates it has (rule A29). */

import { HearsayError } from '../base/errors.js';
import type { SessionId } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import { NOW } from '../base/operation-description.js';
import { errorOf } from '../client/link.js';
import type { TimerHandle } from '../platform/ports/scheduler.js';
import type { Answered } from '../wire/messages.js';
import { isConnected, type TabContext } from './context.js';
import { type Done, MEMORY_MS, noPast, sessionIn } from './state.js';

const RETRY_MS = 1000;

export class RestoreCheck {
  readonly #context: TabContext;
  #running: Promise<void> | null = null;
  #timer: TimerHandle | null = null;
  #error: HearsayError | null = null;

  constructor(context: TabContext) {
    this.#context = context;
  }

  /** Why the check fails. The outbox pauses until the check has ended. */
  get error(): HearsayError | null {
    return this.#isDue ? this.#error : null;
  }

  advance(): void {
    if (this.#isDue && this.#timer === null) this.#running ??= this.#run();
  }

  /** Call it after the link has closed. */
  async close(): Promise<void> {
    await this.#running;
    this.#timer?.cancel();
  }

  get #isDue(): boolean {
    return this.#context.journal.state.isRestored && isConnected(this.#context);
  }

  async #run(): Promise<void> {
    const { scheduler, onChange } = this.#context;
    try {
      await this.#check();
      this.#error = null;
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      this.#error = error;
      this.#timer = scheduler.after(RETRY_MS, () => {
        this.#timer = null;
        onChange();
      });
    }
    this.#running = null;
    onChange();
  }

  async #check(): Promise<void> {
    const { scheduler, journal, link } = this.#context;
    const { era } = journal.state;
    const done = [...journal.state.done];
    const { connections } = link;
    const found: (boolean | undefined)[] = [];
    for (let at = 0; at < done.length; at += LIMITS.soughtUpdates)
      found.push(...(await this.#seek(done.slice(at, at + LIMITS.soughtUpdates))));
    // The link may have moved to yet another cluster.
    if (link.connections !== connections) return;
    const forgottenMs = (link.clockMs ?? scheduler.wallMs()) - MEMORY_MS;
    const lastFoundMs = Math.max(
      0,
      ...done.map(({ stampMs = 0 }, at) => (found[at] ? stampMs : 0)),
    );
    const [lost, doubtful]: [number[], number[]] = [[], []];
    for (const [at, { n, stampMs = 0 }] of done.entries()) {
      if (found[at] === false && stampMs > forgottenMs) lost.push(n);
      // Replicas forget old ids. A backup that has a later update of the store also has the earlier updates.
      else if (found[at] !== true && stampMs >= lastFoundMs) doubtful.push(n);
    }
    await journal.append({ kind: 'lost', era, lost, doubtful });
  }

  /** Every replica began with the backup, so any replica can answer. An earlier release reports nothing. */
  async #seek(updates: readonly Done[]): Promise<(boolean | undefined)[]> {
    const { journal, link, options } = this.#context;
    const reply = await link.ask<Answered>((requestId) => ({
      kind: 'client-query',
      requestId,
      session: journal.state.session as SessionId,
      ...noPast(),
      consistency: 'causal',
      operation: NOW.name,
      args: {},
      user: options.user,
      timeoutMs: options.timeoutMs,
      seeks: updates.map(({ update, n }) => ({ session: sessionIn(update.id), n })),
    }));
    if (reply.kind === 'failed') throw errorOf(reply);
    return updates.map((_, at) => reply.found?.[at]);
  }
}
