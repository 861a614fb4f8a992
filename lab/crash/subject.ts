/** What a crash-point test needs to know of the thing that crashes. */

import type { Ledger } from './history.js';
import type { Image } from './image.js';
import type { Sale, Stage } from './stage.js';

/** One life of the subject. Every process that `work` leaves running is killed. */
export interface Phase {
  readonly name: string;
  readonly work: (stage: Stage) => Promise<void>;
  /** Starts the product after a crash in this phase, as a supervisor would. Rejects unless it serves the right data. */
  verify(stage: Stage, ledger: Ledger): Promise<void>;
}

export interface Subject {
  readonly name: string;
  /** The subject's part of a search. States that need several processes are costly. */
  readonly weight: number;
  /** `verify` leaves only an idle till running, which the next state may use. */
  readonly keepsTill?: boolean;
  /** Makes the files from before the first phase. */
  readonly initial?: (root: string) => Promise<Image>;
  readonly phases: readonly Phase[];
}

/** Describes how the sales differ from the ledger, or returns null. `stage` has acknowledged further updates. */
export function mismatchOf(sales: readonly Sale[], ledger: Ledger, stage: Stage): string | null {
  const present = new Set(sales.map(({ id }) => id));
  const lost = [...ledger.acknowledged, ...stage.acknowledged].filter((id) => !present.has(id));
  if (lost.length > 0) return `${lost.length} acknowledged updates are lost, such as ${lost[0]}`;
  const doubled = sales.find(({ times }) => times !== 1);
  if (doubled !== undefined)
    return `the update ${doubled.id} has taken effect ${doubled.times} times`;
  if (present.size < sales.length) return 'an update is listed twice';
  const unknown = sales.find(({ id }) => !ledger.sent.has(id) && !stage.hasSent(id));
  return unknown === undefined ? null : `the update ${unknown.id} was never sent`;
}

/** Compares the first answer with the ledger. With `isEventual`, the sales may take time to arrive. */
export async function expectSales(
  stage: Stage,
  ledger: Ledger,
  read: () => Promise<readonly Sale[] | null>,
  isEventual = false,
): Promise<void> {
  let mismatch = null as string | null;
  try {
    await stage.until('the sales', async () => {
      const sales = await read();
      mismatch = sales && mismatchOf(sales, ledger, stage);
      return sales !== null && (mismatch === null || !isEventual);
    });
  } catch (error) {
    if (mismatch === null) throw error;
  }
  if (mismatch !== null) throw new Error(mismatch);
}
