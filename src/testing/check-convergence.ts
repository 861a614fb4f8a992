/** The convergence kit for a service's own tests, with all that it needs. */

import type { ConvergenceInit, ConvergenceSummary } from '../service/convergence/kit.js';
import type { Service } from '../service/define.js';
import type { PromisesOf } from './workload.js';

export interface ConvergenceOptions<Known extends Service = Service>
  extends Omit<ConvergenceInit, 'database' | 'earlierDatabase' | 'random' | 'promises'> {
  /** A whole number; the same one tries the same histories. @default 1 */
  readonly seed?: number;
  /** What holds in every state, whatever came before it. @default nothing is promised */
  readonly promises?: PromisesOf<Known>;
}

/**
 * Tries to prove that two replicas of a service could end up different: makes random histories of updates and
 * executes each in several orders in which replicas may hear of them. Rejects with a small counterexample, in
 * words; resolves with what was tried.
 */
export async function checkConvergence<Known extends Service>(
  service: Known,
  { seed = 1, ...init }: ConvergenceOptions<Known>,
): Promise<ConvergenceSummary> {
  const { convergenceProperty } = await import('../service/convergence/kit.js');
  const { openSqlDatabase } = await import('../storage/sql-database.js');
  const { SeededRandom } = await import('../base/random.js');
  const edition = service.edition ?? 1;
  const earlierEdition = init.earlier === undefined ? edition : (init.earlier.edition ?? 1);
  const database = await openSqlDatabase({ edition });
  const earlierDatabase =
    earlierEdition === edition ? database : await openSqlDatabase({ edition: earlierEdition });
  try {
    const random = new SeededRandom(seed);
    return convergenceProperty(service, { ...init, database, earlierDatabase, random });
  } finally {
    database.close();
    if (earlierDatabase !== database) earlierDatabase.close();
  }
}
