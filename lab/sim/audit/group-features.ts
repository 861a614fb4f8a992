/** Notes which cases of groups (rules A10, A22) a run has had. Without them, the run proves little about groups. */

import { numberOf } from '../../../src/log/record.js';
import type { Message } from '../../../src/wire/messages.js';

export class GroupFeatures {
  readonly #features: Set<string>;
  /** The updates of the first group that each update arrived in. */
  readonly #firstGroups = new Map<string, string>();

  constructor(features: Set<string>) {
    this.#features = features;
  }

  note(message: Message): void {
    if (message.kind === 'acknowledged' && message.except !== undefined)
      this.#features.add('failures in groups');
    if (message.kind === 'query' && message.calls !== undefined) this.#features.add('query groups');
    if (message.kind !== 'update' || message.more === undefined) return;
    if (message.more.some(({ session }) => session !== message.session))
      this.#features.add('groups');
    const updates = [message, ...message.more].map(numberOf);
    const group = updates.join();
    for (const update of updates) {
      const first = this.#firstGroups.get(update) ?? group;
      this.#firstGroups.set(update, first);
      if (first !== group) this.#features.add('regrouped retries');
    }
  }
}
