/** Loads a service so that the engine replays its stored calls under the rules of edition 1 or 2. */

import { HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import type { ServiceLimits } from '../../base/service-limits.js';
import type { Schemas, ServiceInput, Update } from '../../engine/contract/contract.js';
import type { LentDatabase } from '../../engine/guard/index.js';
import type { Service } from '../../engine/service/define.js';
import { withReplayer } from '../../engine/service/index.js';
import { runAsWriter } from '../../engine/sql/index.js';
import type { Database } from '../../platform/ports/database.js';
import { GUARD_HOOKS, type Observations, oldDatabase, type OldEdition } from './old-statements.js';
import { OLD_DECODING } from './old-typed-rows.js';

type Definition = ServiceInput<Schemas, Schemas>;

export interface OldService extends Observations {
  readonly service: Service;
  readonly edition: OldEdition;
  /** The source's own line. Without that line, the service has run under edition 1. */
  readonly declaredEdition: number;
  /** The source declares edition 3. A kill has kept an earlier release from saving a snapshot with it. */
  readonly hasAdopted: boolean;
  /** As its file has it, without `edition`. */
  readonly definition: Definition;
}

const LIMITS_OF_EDITION_1: Partial<ServiceLimits> = {
  applyMs: LIMITS.timeoutMs,
  applyBytes: Number.POSITIVE_INFINITY,
};

/** `load` must run `defineService` for the first time. Without `stored`, the service's own line chooses the rules. */
export async function loadOldService(
  load: () => Service | Promise<Service>,
  stored?: OldEdition,
): Promise<OldService> {
  const defined = new Map<string, Omit<OldService, 'service'>>();
  const service = await withReplayer((source: Definition & { readonly edition?: number }) => {
    const { edition: declaredEdition = 1, ...definition } = source;
    const edition = stored ?? (declaredEdition === 1 ? 1 : 2);
    const observations: Observations = { usingSql: new Set(), functions: new Set() };
    defined.set(definition.name, {
      edition,
      declaredEdition,
      hasAdopted: declaredEdition === 3,
      definition,
      ...observations,
    });
    // A source that no longer declares edition 2 is written for today's rules.
    if (edition === 2 && declaredEdition !== 2)
      return { definition: { ...definition, opensOldData: true }, hooks: {} };
    // Editions 1 and 2 ran each migration as a whole, at the start.
    const since = declaredEdition < 3 && { editionSince: definition.version };
    return {
      definition: replaying({ ...definition, ...since }, edition, observations),
      hooks: GUARD_HOOKS[edition],
    };
  }, load);
  const old = defined.get(service.name);
  if (old === undefined)
    throw new HearsayError(
      'INVALID',
      `${service.name} is built in, and converts its data by itself: start it as usual`,
    );
  return { service, ...old };
}

function replaying(
  definition: Definition,
  edition: OldEdition,
  observations: Observations,
): Definition {
  const { limits } = definition;
  const forget = definition.forget?.bind(definition);

  function asItRan<Result>(
    db: Database,
    operation: string,
    ordering: Update['ordering'] | null,
    run: (db: never) => Result,
  ): Result {
    const lent = db as LentDatabase;
    const old = oldDatabase(edition, lent, operation, ordering, observations);
    const caller = { db: lent.db, title: lent.title, decoding: OLD_DECODING };
    return runAsWriter(caller, () => run(old as never));
  }

  const updates = Object.entries<Update>(definition.updates).map(([name, update]) => [
    name,
    {
      ...update,
      ...(update.ordering === 'causal' && { logs: 'call' }),
      apply: (...[db, args, context]: Parameters<Update['apply']>): unknown =>
        asItRan(db, name, update.ordering, (old) => update.apply(old, args, context as never)),
    },
  ]);
  return {
    ...definition,
    opensOldData: true,
    ...(edition === 1 && { limits: { ...LIMITS_OF_EDITION_1, ...limits } }),
    ...(forget && {
      forget: (db, before) => asItRan(db, 'forget', null, (old) => forget(old, before)),
    }),
    updates: Object.fromEntries(updates) as Definition['updates'],
  };
}
