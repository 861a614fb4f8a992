/** Lets `hearsay upgrade` change what `defineService` builds. The service's file may use another bundle, so the bundles share this by its name. */

import type { Schemas, ServiceInput } from '../contract/contract.js';
import type { GuardHooks } from '../guard/statement-guard.js';

type Definition = ServiceInput<Schemas, Schemas>;

/** Returns a definition that replays the stored calls of the given one, and what its guard does differently. */
export type Replayer = (definition: Definition) => {
  readonly definition: Definition;
  readonly hooks: GuardHooks;
};

const KEY = Symbol.for('hearsay.replayer');
const shared = globalThis as { [KEY]?: Replayer | undefined };

export const currentReplayer = (): Replayer | undefined => shared[KEY];

export async function withReplayer<Result>(
  replayer: Replayer,
  define: () => Result | Promise<Result>,
): Promise<Result> {
  shared[KEY] = replayer;
  try {
    return await define();
  } finally {
    shared[KEY] = undefined;
  }
}
