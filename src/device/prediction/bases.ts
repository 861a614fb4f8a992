/** Finds the **bases** of a call: the earlier updates whose predicted rows or new scopes it uses (rule N12). */

import { valuesIn } from '../../base/json/same-values.js';
import type { TabContext } from '../../offline/context.js';
import { type NewKey, numberIn, type StoredUpdate } from '../../offline/log/state.js';
import type { BegunScopes } from '../begun-scopes.js';
import { scopeNameOf } from '../group.js';
import type { LocalService } from '../local-service.js';
import { CallTrial, type RowBasis } from './call-trial.js';
import { type Basis, basesByIds } from './kept-ids.js';
import type { ShownRows } from './trial-runs.js';

interface Device {
  readonly service: LocalService;
  readonly context: TabContext;
  readonly begun: BegunScopes;
}

/** The basis that was called last comes last. */
export function basesOfCall(
  { service, context, begun }: Device,
  call: StoredUpdate,
  dependsOn: string | null,
  shown: readonly ShownRows[],
): NewKey[] {
  const { user } = context.options;
  const recording = service.predict(call, user);
  const byIds = basesByIds({ service, context }, recording.writes, shown);
  const hasPredicted =
    begun.parts.length > 0 || shown.some(({ copy }) => !copy.predictedRows.isEmpty);
  if (!hasPredicted && byIds.length === 0) return [];
  const trial = new CallTrial(call, recording, user, shown);
  const parts = new Set([
    ...service.partsUsedBy(call, trial.writes ?? []),
    ...(trial.writes ? [] : begun.parts.filter((part) => trial.names(scopeNameOf(part).prefix))),
  ]);
  const scopes = [...parts].flatMap((part) => {
    const creator = begun.basisOf(part);
    return creator === undefined ? [] : [{ key: scopeNameOf(part).prefix, creator }];
  });
  const given = valuesIn(call.args);
  const rows = trial.rowBases(dependsOn).map((basis) => storedFormOf(basis, service, given));
  const known = new Set(rows.flatMap(({ mark, creator }) => [mark, creator]));
  const unshown = byIds
    .filter(({ creator, mark = creator }) => !known.has(mark) && known.add(mark))
    .map((basis) => (given.includes(basis.creator) ? { ...basis, isNamed: true as const } : basis));
  return [...scopes, ...rows, ...unshown]
    .sort((one, other) => numberIn(one.creator) - numberIn(other.creator))
    .map((basis) =>
      numberIn(basis.creator) > context.journal.state.n ? { ...basis, assumedId: call.id } : basis,
    );
}

function storedFormOf(
  { write, creator, isProvisional, needsKey, isEdited, returned }: RowBasis,
  { marks }: LocalService,
  given: readonly unknown[],
): Basis {
  const { table, key } = write;
  const last = key.at(-1);
  const uses = typeof last === 'string' ? given.filter((value) => value === last).length : 0;
  // Another argument may equal any text but an id by chance.
  const isNamed = last === creator ? uses > 0 : isEdited && uses === 1;
  return {
    key: key as NewKey['key'],
    creator,
    ...(needsKey && { mark: marks.of(table, key) }),
    ...(((needsKey && isProvisional) || returned) && { isProvisional: true }),
    ...(needsKey && isNamed && { isNamed }),
    ...(returned && { returned }),
  };
}
