/** Ours beside other stores, for people: medians, their ratio, and how far the turns lay apart. Pure. */

import { FIGURES, type Figure, showSpread, spreadOf } from '../compare-report.js';
import { writesNewKeys } from '../plan.js';
import type { RunResult } from '../result.js';
import { tableOf } from '../table.js';
import type { PeerComparison, PeerResult } from './beside.js';
import { PEERS } from './peers.js';
import { STEADY } from './steady.js';

interface Row {
  readonly run: string;
  readonly ours: string;
  readonly theirs: string;
  readonly ratio: string;
}

export function reportBeside(results: readonly PeerResult[]): string[] {
  const told = results.flatMap((result) => [...reportOne(result), '']);
  const turns = results.flatMap((result) =>
    result.kind === 'measured'
      ? result.comparisons.flatMap(({ ours, theirs }) => [...ours, ...theirs])
      : [],
  );
  if (turns.length === 0) return told;
  const others = spreadOf(turns.map(({ otherCores }) => otherCores));
  return [
    ...told,
    'medians of the turns; in brackets the quarters that enclose half of them. speed: hearsay / peer, so that more',
    'than 1 is faster; in brackets from our lower quarter against their upper one to the opposite. CPU: all processes',
    'of a side, with its client. Where processors are busy, its line is the one that counts: others disturb it least.',
    'cold: the first requests of a new cluster and a new client, measured once.',
    STEADY,
    `Others, the sides that wait for their turn among them, kept ${showSpread(others, 2)} cores busy.`,
  ];
}

function reportOne(result: PeerResult): string[] {
  const { peer } = result;
  switch (result.kind) {
    case 'missing':
      return [`! ${peer} is not installed: ${result.install}`];
    case 'failed':
      return [`! ${peer} was not measured: ${result.message}`];
    case 'measured': {
      const { comparisons, version } = result;
      return [
        `hearsay beside ${peer} ${version}`,
        ...tableOf<Row>(
          [
            { title: 'run', align: 'left', show: ({ run }) => run },
            { title: 'hearsay', align: 'right', show: ({ ours }) => ours },
            { title: peer, align: 'right', show: ({ theirs }) => theirs },
            { title: 'speed', align: 'right', show: ({ ratio }) => ratio },
          ],
          comparisons.flatMap((comparison) => FIGURES.map((figure) => rowOf(comparison, figure))),
        ),
        ...Object.entries(peer === 'merged' ? {} : PEERS[peer].about).map(
          ([what, words]) => `${peer}, ${what}: ${words}`,
        ),
        ...comparisons.flatMap((comparison) => notesOn(comparison, peer)),
      ];
    }
  }
}

function rowOf(comparison: PeerComparison, { what, digits, of, speed }: Figure): Row {
  const [ours, theirs] = [comparison.ours.map(of), comparison.theirs.map(of)];
  const show = (figures: readonly number[]): string =>
    figures.length === 1
      ? (figures[0] ?? 0).toFixed(digits)
      : showSpread(spreadOf(figures), digits);
  return {
    run: `${nameOf(comparison)}: ${what}`,
    ours: show(ours),
    theirs: show(theirs),
    ratio: showRatio(ours.map(speed), theirs.map(speed)),
  };
}

/** The ratio of the medians, and how far it would change if either side were at the edge of its quarters. */
function showRatio(ours: readonly number[], theirs: readonly number[]): string {
  const [our, their] = [spreadOf(ours), spreadOf(theirs)];
  const median = our.median / their.median;
  if (ours.length === 1) return median.toFixed(2);
  return showSpread({ median, low: our.low / their.high, high: our.high / their.low }, 2);
}

/** What makes a figure worthless, or weaker than it looks. */
function notesOn(comparison: PeerComparison, peer: string): string[] {
  const { isCold, isWarm, ours, theirs } = comparison;
  const errorsOf = (name: string, results: readonly RunResult[]): string[] => {
    const errors = results.reduce((sum, each) => sum + each.errors, 0);
    const messages = new Set(results.flatMap(({ errorMessages }) => errorMessages));
    if (errors === 0) return [];
    return [
      `! ${nameOf(comparison)}: ${errors} errors of ${name}, such as: ${[...messages].join('; ')}`,
    ];
  };
  return [
    ...errorsOf('hearsay', ours),
    ...errorsOf(peer, theirs),
    ...(isCold || isWarm
      ? []
      : [`! ${nameOf(comparison)}: a side still got faster when it was measured`]),
  ];
}

const nameOf = ({ run, isCold }: PeerComparison): string =>
  `${isCold ? 'cold ' : ''}${run.workload} ${run.shape} ${run.inFlight}${writesNewKeys(run) ? ' new keys' : ''}`;
