/** Lends the writes of a predicted update to the groups that lack the rows which its `apply` reads (rule N12). */

import { isSameJson, valuesIn } from '../../base/json/same-values.js';
import { LIMITS } from '../../base/limits.js';
import type { QueuedUpdate } from '../../offline/api.js';
import type { DeviceDatabase } from '../device-database.js';
import type { Group } from '../group.js';
import { isWriteIn, type Rerun, type Run, runOrNull } from './prediction.js';
import { UnshownWarnings, type Warn } from './unshown-warnings.js';

/** The search for a lender nests at most so deep, because each level takes stack. */
const NESTING_MAX = 32;

/** A group may still show each pending update, and each remembered done update. */
const RUNS_KEPT = LIMITS.outboxUpdates + LIMITS.doneUpdates;

interface OpenGroup {
  readonly group: Group;
  /** The group is reading or fetching rows. */
  readonly isBusy: boolean;
  /** Runs the updates that the group does not show yet. */
  view(): unknown;
}

interface OpenGroups {
  get(name: string): OpenGroup | undefined;
  all(): OpenGroup[];
}

interface Shared {
  /** The first group that could run the update. It stays the lender, so that two groups cannot take turns for ever. */
  lender?: Group | undefined;
  run?: Run | undefined;
  /** Some group relies on `run`, or on its absence. */
  isBorrowed?: true;
  /** The groups that the running search has not asked yet. */
  unasked?: OpenGroup[] | undefined;
}

/** Sorts first the groups whose prefixes a call names, because those can most likely run it. */
export function likeliestFirst<Open extends Pick<OpenGroup, 'group'>>(
  groups: readonly Open[],
  { args }: QueuedUpdate,
): Open[] {
  const given = new Set(valuesIn(args));
  const isNamed = ({ group }: Open): boolean =>
    group.parts.some(
      ({ prefix }) => prefix.length > 0 && prefix.every((value) => given.has(value)),
    );
  return [...new Set([...groups.filter(isNamed), ...groups])];
}

const writesTo = (run: Run | undefined, group: Group): boolean =>
  run?.writes.some((write) => isWriteIn(write, group)) === true;

export class SharedRuns {
  readonly #open: OpenGroups;
  readonly #onChange: () => void;
  /** By the id and time of each update, oldest first. */
  readonly #all = new Map<string, Shared>();
  readonly #revisions = new WeakMap<Group, number>();
  readonly #lenders = new Set<Group>();
  readonly #warnings: UnshownWarnings;
  #nesting = 0;

  constructor(open: OpenGroups, onChange: () => void, warn: Warn) {
    this.#warnings = new UnshownWarnings(warn);
    this.#open = open;
    this.#onChange = onChange;
  }

  /** Rises when the writes change that a group has borrowed. That group must then repeat its predictions. */
  revisionOf(group: Group): number {
    return this.#revisions.get(group) ?? 0;
  }

  /** Writes an update to a group's rows. Returns null if the update shows nothing there. */
  runOn(rerun: Rerun, db: DeviceDatabase, group: Group): Run | null {
    const { update, runOn } = rerun;
    const shared = this.#sharedOf(update);
    const isElsewhere =
      shared.lender !== group &&
      shared.run?.writes[0] !== undefined &&
      !writesTo(shared.run, group);
    const own = isElsewhere ? null : this.#runOwn(rerun, db, group);
    if (shared.lender === group || (own !== null && !this.#isOpen(shared.lender)))
      this.#lend(shared, group, own ?? undefined);
    if (own !== null) return own;
    if (shared.isBorrowed !== true) this.#findLender(shared, update);
    shared.isBorrowed = true;
    return writesTo(shared.run, group) ? runOrNull(runOn(db, group, shared.run)) : null;
  }

  /** Lets each lender follow its rows, also if no query reads that group. */
  advance(): void {
    for (const lender of this.#lenders)
      if (this.#isOpen(lender)) this.#open.get(lender.name)?.view();
      else this.#lenders.delete(lender);
    const all = this.#warnings.isDue ? this.#open.all() : [];
    if (all.some(({ isBusy }) => isBusy)) return;
    for (const open of all) open.view();
    this.#warnings.flush();
  }

  #runOwn({ update: { operation }, runOn }: Rerun, db: DeviceDatabase, group: Group): Run | null {
    const run = runOn(db, group);
    if ('failure' in run) this.#warnings.onFailure(operation, run.failure);
    else this.#warnings.onRun(operation);
    return runOrNull(run);
  }

  #isOpen(group: Group | undefined): boolean {
    return group !== undefined && this.#open.get(group.name)?.group === group;
  }

  #lend(shared: Shared, lender: Group, run: Run | undefined): void {
    const earlier = shared.run;
    shared.run = run;
    shared.lender = run && lender;
    this.#lenders.add(lender);
    if (shared.isBorrowed !== true || isSameJson(earlier?.writes, run?.writes)) return;
    for (const { group } of this.#open.all()) {
      if (group === lender || !(writesTo(earlier, group) || writesTo(run, group))) continue;
      this.#revisions.set(group, this.revisionOf(group) + 1);
      this.#onChange();
    }
  }

  /** Lets other groups run the update first. Otherwise each new update would make a borrower repeat its whole queue. */
  #findLender(shared: Shared, update: QueuedUpdate): void {
    if (shared.run !== undefined || this.#nesting >= NESTING_MAX) return;
    const unasked = (shared.unasked ??= likeliestFirst(this.#open.all(), update).reverse());
    this.#nesting++;
    while (shared.run === undefined && unasked.length > 0) unasked.pop()?.view();
    this.#nesting--;
    shared.unasked = undefined;
  }

  #sharedOf({ id, timeMs }: QueuedUpdate): Shared {
    const name = `${id} ${timeMs}`;
    const shared = this.#all.get(name) ?? {};
    if (this.#all.set(name, shared).size > RUNS_KEPT)
      this.#all.delete(this.#all.keys().next().value as string);
    return shared;
  }
}
