/** Reduces results to the tables of docs/operating/performance.md and the README. Pure. */

import type { PeerComparison, PeerResult } from './beside/beside.js';
import { titleOf } from './beside/peers.js';
import { showSpread, spreadOf, WORDS } from './compare-report.js';
import type { Comparison } from './compare.js';
import { meanMemory } from './growth/growth-charts.js';
import type { Growth } from './growth/growth.js';
import { peakMemory, refused } from './overload/overload-charts.js';
import type { Overload, OverloadPoint } from './overload/overload.js';
import { type Compared, type Run, writesNewKeys } from './plan.js';
import type { RegionsRow, RequestName, Timing } from './regions/regions.js';
import type { RunResult } from './result.js';
import { rounded, type Table } from './table.js';

/** The README compares updates at this many requests in flight. */
const HEADLINE_IN_FLIGHT = 64;

const rate = ({ operationsPerSecond }: RunResult): number => operationsPerSecond;
const microseconds = ({ cpuSecondsPer10000 }: RunResult): number => cpuSecondsPer10000 * 100;
const median = (turns: readonly RunResult[], figure = rate): number =>
  spreadOf(turns.map(figure)).median;

/** Divides the sides turn by turn, which cancels a drift of the machine's speed. */
function ratios(ours: readonly RunResult[], theirs: readonly RunResult[], figure = rate): string {
  const each = ours.map((turn, index) => figure(turn) / figure(theirs[index] ?? turn));
  return showSpread(spreadOf(each), 2);
}

function nameOf(run: Run): string {
  const { workload, shape, inFlight } = run;
  const what = workload === 'causal' || workload === 'fresh' ? `\`${workload}\` reads` : workload;
  const how = { single: '', pipelined: ', pipelined', burst: ', in one session' }[shape];
  return `${what}${ofKeys(run)}${how}, ${inFlight}`;
}

const ofKeys = (run: Run): string => (writesNewKeys(run) ? ' of new keys' : '');

/** Returns the rates of all stores, and then the headline run in detail. Brackets compare the merged table, or else `kv`. */
export function summarizeBeside(results: readonly PeerResult[]): Table[] {
  const stores = results.filter((result) => result.kind === 'measured');
  const [first] = stores;
  if (first === undefined) return [];
  const titles = stores.map(({ peer, version }) => `${titleOf(peer)} ${version}`.trim());
  const mergedAt = stores.findIndex(({ peer }) => peer === 'merged');
  const rates = [
    ['Requests in flight', '`kv`', ...titles],
    ...first.comparisons.map(({ run, isCold, ours }, row) => {
      const theirs = stores.map(({ comparisons }) => comparisons[row]?.theirs ?? []);
      const own = theirs[mergedAt] ?? ours;
      const cell = (side: readonly RunResult[]): string =>
        `${rounded(median(side))}${side === own ? '' : ` (${rounded(median(own) / median(side))})`}`;
      return [`${isCold ? 'cold ' : ''}${nameOf(run)}`, ...[ours, ...theirs].map(cell)];
    }),
  ];
  // New keys come after overwrites, and compare worse.
  const headline = first.comparisons.findLast(isHeadline);
  if (headline === undefined) return [rates];
  const turns = stores.map(({ comparisons }) => comparisons.findLast(isHeadline)?.theirs ?? []);
  const merged = turns[mergedAt];
  const sides = [headline.ours, ...turns];
  const relative = (name: string, ours: readonly RunResult[]): string[] => [
    `speed of ${name} (quartiles)`,
    ...sides.map((theirs) => (theirs === ours ? '' : ratios(ours, theirs))),
  ];
  const row = (name: string, figure: (turn: RunResult) => number): string[] => [
    name,
    ...sides.map((side) => rounded(median(side, figure))),
  ];
  const details = [
    [`Updates${ofKeys(headline.run)}, ${HEADLINE_IN_FLIGHT} in flight`, '`kv`', ...titles],
    relative('`kv`', headline.ours),
    ...(merged === undefined ? [] : [relative('the merged table', merged)]),
    row('CPU time with the client, µs', microseconds),
    row('latency, median, ms', ({ p50Ms }) => p50Ms),
    row('latency, p99, ms', ({ p99Ms }) => p99Ms),
  ];
  return [rates, details];
}

const isHeadline = ({ run, isCold }: PeerComparison): boolean =>
  !isCold &&
  run.workload === 'updates' &&
  run.shape === 'single' &&
  run.inFlight === HEADLINE_IN_FLIGHT;

export function summarizeFeature(compared: Compared, comparisons: readonly Comparison[]): Table {
  return [
    ['Feature', 'Requests in flight', 'Relative throughput (quartiles)', 'Relative CPU time'],
    ...comparisons.map(({ run, on, off }) => [
      ...[WORDS[compared], nameOf(run)],
      ...[ratios(on, off), ratios(on, off, microseconds)],
    ]),
  ];
}

const REGION_ROWS: readonly (readonly [string, RequestName, keyof Timing])[] = [
  ['causal update, median', 'causal update', 'medianMs'],
  ['causal update, p90', 'causal update', 'p90Ms'],
  ['causal update, slowest', 'causal update', 'slowestMs'],
  ['`causal` read, p90', 'causal read', 'p90Ms'],
  ['default (fresh) read, median', 'default read', 'medianMs'],
  ['forced update, median', 'forced update', 'medianMs'],
  ['causal update in two zones, median', 'update in two zones', 'medianMs'],
  ['visible everywhere, median', 'visible everywhere', 'medianMs'],
  ['etcd put, median', 'etcd put', 'medianMs'],
  ['etcd linearizable read, median', 'etcd read', 'medianMs'],
];

export function summarizeRegions(rows: readonly RegionsRow[]): Table {
  const cell = (timings: readonly Timing[], figure: keyof Timing): string => {
    if (timings.length > 0 && timings.every(({ succeeded }) => succeeded === 0)) return 'all fail';
    const failed = timings.reduce((sum, each) => sum + each.failed, 0);
    const figures = timings.map((each) => each[figure].toFixed(each[figure] < 10 ? 1 : 0));
    return `${figures.join(', ')}${failed === 0 ? '' : `; ${failed} failed`}`;
  };
  return [
    ['', 'Idle', 'All regions write', 'Cut off'],
    ...REGION_ROWS.map(([title, request, figure]) => [
      title,
      ...['idle', 'all write', 'cut off'].map((phase) => {
        const row = rows.find((each) => each.phase === phase && each.request === request);
        return cell(row?.regions ?? [], figure);
      }),
    ]),
  ];
}

/** Returns the first and the last point of each axis. */
export function summarizeGrowth(growth: readonly Growth[]): Table {
  const ends = <Item>(items: readonly Item[], figure: (item: Item) => number): string =>
    [...items.slice(0, 1), ...items.slice(1).slice(-1)]
      .map((item) => rounded(figure(item)))
      .join(' → ');
  return [
    [
      'Dimension',
      'CPU time of an update, µs',
      'Memory of a replica, MiB',
      'Start after `kill -9`, s',
    ],
    ...growth.map(({ axis, points, restarts }) => [
      `${axis}: ${ends(points, ({ at }) => at)}`,
      ends(points, ({ run }) => microseconds(run)),
      ends(points, (point) => meanMemory(point, 'replica')),
      ends(restarts, ({ afterKill }) => afterKill),
    ]),
  ];
}

export function summarizeOverload({ capacity, points, afterwards }: Overload): Table {
  const row = (title: string, point: OverloadPoint): string[] => {
    const { run } = point;
    const perSecond = [refused(run), run.errors - refused(run)].map((count) => count / run.seconds);
    const figures = [rate(run), ...perSecond, run.p99Ms, peakMemory(point, 'replica')];
    return [title, ...figures.map((figure) => rounded(Math.round(figure)))];
  };
  return [
    [
      `Load, times the capacity of ${rounded(capacity)} a second`,
      ...['Answered in time', 'Refused', 'Too late', 'p99, ms', 'Peak memory of a replica, MiB'],
    ],
    ...points.map((point) => row(String(point.factor), point)),
    row(`${afterwards.factor}, afterwards`, afterwards),
  ];
}
