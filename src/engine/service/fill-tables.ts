/** Runs a service's schema and `seed`, and names the step that failed. */

import { isPromise } from '../../base/any-realm.js';
import { assert } from '../../base/assert.js';
import { FatalError, HearsayError } from '../../base/errors.js';
import { withCurrentAdvice } from '../../compat/stored-errors.js';
import type { StateDatabase } from '../../platform/ports/database.js';
import type { Source } from '../../platform/ports/source.js';
import { RoundedIntegers } from '../contract/rounded-integers.js';
import { quotedTextInSchema } from '../sql/mistakes.js';
import type { Service } from './define.js';
import { faultWords } from '../../base/text/failure-text.js';

/** Creates and seeds the tables. Throws FatalError for a mistake in the service. */
export async function fillTables(
  service: Service,
  database: StateDatabase,
  source: Source,
  onProgress: (done: number) => void,
): Promise<void> {
  let part = 'schema or visibleState';
  let remedy = '';
  try {
    service.createTables(database);
    const [mistake] = quotedTextInSchema(database);
    assert(mistake === undefined, `${mistake}`);
    part = 'seed';
    const returned = new RoundedIntegers(database, () => {}).withoutRounding(() =>
      service.seed(database, source, onProgress),
    );
    if (!isPromise(returned)) return;
    remedy = '; seed cannot use `db` after an await, so remove async and await from it';
    await returned;
  } catch (cause) {
    if (cause instanceof HearsayError || cause instanceof FatalError) throw cause;
    throw new FatalError(
      `${part} of the service ${service.name} failed: ${withCurrentAdvice(faultWords(cause))}${remedy}`,
      {
        cause,
      },
    );
  }
}
