/** Finds the **bases** of a call: the earlier updates whose predicted rows or new scopes it uses (rule N12). */

import type { TabContext } from '../../offline/context.js';
import { type NewKey, numberIn, type StoredUpdate } from '../../offline/log/state.js';
import type { BegunScopes } from '../begun-scopes.js';
import { scopeNameOf } from '../group.js';
import type { LocalService } from '../local-service.js';
import { CallTrial, type ShownRows } from './call-trial.js';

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
  if (begun.parts.length === 0 && shown.every(({ copy }) => copy.predictedRows.isEmpty)) return [];
  const trial = new CallTrial(call, service.predict(call, user), user, shown);
  const parts = new Set([
    ...service.partsUsedBy(call, trial.writes ?? []),
    ...(trial.writes ? [] : begun.parts.filter((part) => trial.names(scopeNameOf(part).prefix))),
  ]);
  const scopes = [...parts].flatMap((part) => {
    const creator = begun.basisOf(part);
    return creator === undefined ? [] : [{ key: scopeNameOf(part).prefix, creator }];
  });
  const rows = trial.rowBases(dependsOn).map(({ write, creator, isProvisional, needsKey }) => ({
    key: write.key as NewKey['key'],
    creator,
    ...(needsKey && { mark: service.marks.of(write.table, write.key) }),
    ...(needsKey && isProvisional && { isProvisional }),
  }));
  return [...scopes, ...rows]
    .sort((one, other) => numberIn(one.creator) - numberIn(other.creator))
    .map((basis) =>
      numberIn(basis.creator) > context.journal.state.n ? { ...basis, assumedId: call.id } : basis,
    );
}
