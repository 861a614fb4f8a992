/**
 * Tells what was found so that a newcomer can follow it: the few updates that it takes, who wrote them, what
 * was cut off meanwhile, in which order replicas heard of them, and where these differ.
 */

import type { Source } from '../../src/platform/ports/source.js';
import type { History, HistoryUpdate, Order } from '../../src/tools/kit/convergence/history.js';
import {
  linesMissing,
  mistakeWords,
  nameOf,
  namesOf,
} from '../../src/tools/kit/convergence/report.js';
import type { Promises } from '../../src/tools/kit/convergence/promises.js';
import { Trial, withoutOne } from '../../src/tools/kit/convergence/two-orders.js';
import type { Service } from '../../src/engine/service/define.js';
import { openSqlDatabase } from '../../src/engine/sqlite/sql-database.js';
import type { Finding, Sight } from './witness.js';

/** Something that befell the cluster, ms since clients began. */
export interface Happening {
  readonly words: string;
  readonly fromMs: number;
  /** Null while it lasts. */
  toMs: number | null;
}

export interface StoryInit {
  readonly service: Service;
  readonly workload: { readonly promises?: Promises; readonly source?: Source };
  readonly seed: number;
  readonly finding: Finding;
  /** By their ids. */
  readonly updates: ReadonlyMap<string, HistoryUpdate>;
  readonly happenings: readonly Happening[];
}

/** The few updates that are told, and the orders in which two replicas, or one, executed them. */
interface Case {
  readonly history: History;
  readonly first: Order;
  readonly second: Order;
}

/** Of what befell the cluster meanwhile; more would hide the rest. */
const HAPPENINGS_SHOWN = 12;

export async function storyOf(init: StoryInit): Promise<string> {
  const { service, seed, finding } = init;
  const again = `Seed ${seed} shows it again: simulate(service, workload, { seed: ${seed} })`;
  if ('words' in finding) {
    const heading = `${service.name}, at ${finding.replica}: ${finding.words}`;
    const duty = finding.kind === 'query' ? 'A query answers' : 'An update succeeds';
    return paragraphs([heading], [`${duty} in every state, or says refuse(…).`], [again]);
  }
  const [one, other] =
    finding.kind === 'update' ? [finding.at, finding.at] : [finding.one, finding.other];
  const database = await openSqlDatabase();
  try {
    const trial = new Trial(service, { ...init.workload, database });
    const whole = caseOf(init.updates, one, other);
    if (!trial.fails(whole)) {
      const promise = finding.kind === 'update' ? finding.promise : undefined;
      return promise !== undefined && service.recording.homes.declared.updates.length > 0
        ? paragraphs(...acrossHomes(init, promise, whole, one), [again])
        : paragraphs(...unexplained(service, one, other), [again]);
    }
    const told = renumbered(trial.shrink(whole, withoutOne));
    const { heading, ends } = outcome(service, told, trial, [one.replica, other.replica]);
    const updates = told.history.map(describe);
    const times = timeline(told, one, other, init.happenings);
    return paragraphs([heading], updates, times, ...ends, [again]);
  } finally {
    database.close();
  }
}

const paragraphs = (...parts: readonly (readonly string[])[]): string =>
  parts.map((lines) => lines.join('\n')).join('\n\n');

/** The kit decides a forced update on the state of its dependencies, so those must include what it has read (rule N10). */
const withForcedReads = (history: History): History =>
  history.map((update, number) =>
    update.ordering === 'forced'
      ? { ...update, after: new Set(history.slice(0, number).keys()) }
      : update,
  );

/** Both orders of all updates that either had executed: what one lacked would have come later. */
function caseOf(updates: StoryInit['updates'], one: Sight, other: Sight): Case {
  const ids = [...new Set([...one.executed, ...other.executed].map(({ id }) => id))];
  const numbers = new Map(ids.map((id, number) => [id, number]));
  const orderOf = ({ executed }: Sight): Order => {
    const own = executed.map(({ id }) => numbers.get(id) ?? 0);
    return [...own, ...[...numbers.values()].filter((number) => !own.includes(number))];
  };
  const history = withForcedReads(ids.flatMap((id) => updates.get(id) ?? []));
  return { history, first: orderOf(one), second: orderOf(other) };
}

/** Only the updates that are left, numbered from the first. */
function renumbered({ history, first, second }: Case): Case {
  const left = [...first];
  const numbered = (order: Order): Order => order.map((number) => left.indexOf(number));
  return {
    history: withForcedReads(left.flatMap((number) => history[number] ?? [])),
    first: numbered(first),
    second: numbered(second),
  };
}

interface Outcome {
  readonly heading: string;
  /** Where they differ, and what helps. */
  readonly ends: readonly (readonly string[])[];
}

function outcome(
  { name }: Service,
  { history, first, second }: Case,
  trial: Trial,
  [here, there]: readonly [string, string],
): Outcome {
  const one = trial.execution(history, first);
  const other = trial.execution(history, second);
  const wrong = one.kind === 'done' ? other : one;
  if (one.kind !== 'done' || other.kind !== 'done') {
    const words = wrong.kind === 'done' ? '' : mistakeWords(wrong);
    return { heading: `${name}, at ${here}: ${words}`, ends: [] };
  }
  const sameStates = one.rows.join('\n') === other.rows.join('\n');
  const [ofOne, ofOther] = sameStates ? [one.results, other.results] : [one.rows, other.rows];
  const what = sameStates ? 'gave other results' : 'are in different states';
  const isSameOrder = first.join() === second.join();
  return {
    heading: isSameOrder
      ? `${name} is not deterministic: the same updates in the same order end differently.`
      : `${name} does not converge: ${here} and ${there} executed the same updates and ${what}.`,
    ends: [
      [
        `${here} executed ${namesOf(first)}; only there:`,
        ...linesMissing(ofOne, ofOther),
        `${isSameOrder ? 'The same once more' : `${there} executed ${namesOf(second)}`}; only there:`,
        ...linesMissing(ofOther, ofOne),
      ],
      remedy(isSameOrder, sameStates),
    ],
  };
}

function remedy(isSameOrder: boolean, sameStates: boolean): string[] {
  if (isSameOrder) return [ONLY_THE_STATE];
  if (sameStates) {
    return [
      'The result of a forced update may follow from forced updates only, not from causal ones.',
    ];
  }
  return [
    'Two causal updates of which neither client had seen the other come in any order. So let the greater',
    '`stamp` win, add instead of setting, or make what must not race `forced`.',
  ];
}

const ONLY_THE_STATE =
  '`apply` may look at the state and at what it is given: not at a clock, chance or a variable.';

const UPDATES_SHOWN = 8;

/** The kit runs all forced updates in one order. So a home has decided without another site's update. */
function acrossHomes(init: StoryInit, promise: string, whole: Case, at: Sight): string[][] {
  const last = renumbered({ ...whole, first: whole.first.slice(-UPDATES_SHOWN), second: [] });
  return [
    [`${init.service.name}, at ${at.replica}: a promise is broken: ${promise}`],
    ['The last updates there:', ...last.history.map(describe)],
    timeline(last, at, at, init.happenings),
    [
      "An update with a `home` reads its site's copy of all other rows, which may be old.",
      'Check a rule across homes in a forced update without a home.',
    ],
  ];
}

/** The kit finds nothing wrong with these orders, so something else made the difference. */
const unexplained = ({ name }: Service, one: Sight, other: Sight): string[][] => [
  [
    `${name} is not deterministic: ${one.replica} and ${other.replica} executed the same updates and differ.`,
  ],
  [
    `${one.replica}, only there:`,
    ...linesMissing(one.rows, other.rows),
    `${other.replica}, only there:`,
    ...linesMissing(other.rows, one.rows),
  ],
  [ONLY_THE_STATE],
];

/** `  #1  put {"item":"milk"}, written by client-2`. */
function describe({ operation, ordering, args, user, id }: HistoryUpdate, number: number): string {
  const [client = ''] = /^client-\d+/.exec(id) ?? [];
  const who = user === '' ? client : `${user} (${client})`;
  const forced = ordering === 'forced' ? ', forced' : '';
  return `  ${nameOf(number)}  ${operation} ${JSON.stringify(args)}, written by ${who}${forced}`;
}

/** When these replicas executed the updates, and what befell the cluster meanwhile. */
function timeline(
  { history }: Case,
  one: Sight,
  other: Sight,
  happenings: readonly Happening[],
): string[] {
  const sights = one.replica === other.replica ? [one] : [one, other];
  const executions = sights.flatMap(({ replica, executed }) =>
    executed.flatMap(({ id, atMs }) => {
      const number = history.findIndex((update) => update.id === id);
      return number < 0 ? [] : [{ atMs, words: `${replica} executes ${nameOf(number)}` }];
    }),
  );
  const times = executions.map(({ atMs }) => atMs);
  const [first, last] = [Math.min(...times), Math.max(...times)];
  const meanwhile = happenings
    .filter(({ fromMs, toMs }) => fromMs <= last && (toMs ?? last) >= first)
    .slice(-HAPPENINGS_SHOWN)
    .map(({ fromMs, toMs, words }) => {
      const until = toMs === null ? '' : ` (until ${seconds(toMs)})`;
      return { atMs: fromMs, words: `${words}${until}` };
    });
  return [...meanwhile, ...executions]
    .toSorted((before, after) => before.atMs - after.atMs)
    .map(({ atMs, words }) => `  ${seconds(atMs).padStart(8)}  ${words}`);
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(2)} s`;
