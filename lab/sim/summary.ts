/** Adds up the results of many seeds, and formats them. */

import { waiverLines } from '../check/exemptions.js';
import type { PlayFigures, PlayReport } from './checks/judge.js';

/** A seed that broke a promise, or proved nothing. */
export interface FailedSeed {
  readonly seed: number;
  readonly problems: readonly string[];
}

/** The part of a report that a worker thread sends back. */
export interface SeedResult {
  readonly seed: number;
  readonly problems: readonly string[];
  readonly figures: PlayFigures;
  readonly features: readonly string[];
  readonly digest: string;
}

export function resultOf({ plan, problems, figures, features, digest }: PlayReport): SeedResult {
  return { seed: plan.seed, problems, figures, features, digest };
}

const SUMMED = [
  ...(['virtualMs', 'acknowledged', 'ordered', 'answered', 'fresh'] as const),
  ...(['failed', 'unknown', 'views', 'cuts'] as const),
] as const;
const COUNTED = [
  'membership',
  'faults',
  'frames',
  'offline',
  'exemptions',
  'partialChecks',
] as const;
const GREATEST = ['longestMs', 'convergenceMs'] as const;

type Writable<Value> = { -readonly [Key in keyof Value]: Value[Key] };

export class Summary {
  readonly figures: Writable<PlayFigures> &
    Record<(typeof COUNTED)[number], Record<string, number>> = {
    virtualMs: 0,
    acknowledged: 0,
    ordered: 0,
    answered: 0,
    fresh: 0,
    failed: 0,
    unknown: 0,
    longestMs: 0,
    convergenceMs: 0,
    views: 0,
    cuts: 0,
    membership: {},
    faults: {},
    frames: {},
    offline: {},
    exemptions: {},
    partialChecks: {},
  };
  readonly failed: FailedSeed[] = [];
  /** The number of seeds that ran each feature. */
  readonly features: Record<string, number> = {};
  seeds = 0;

  add({ seed, problems, figures, features }: SeedResult): void {
    this.seeds++;
    if (problems.length > 0) this.failed.push({ seed, problems });
    for (const key of SUMMED) this.figures[key] += figures[key];
    for (const key of GREATEST) this.figures[key] = Math.max(this.figures[key], figures[key]);
    for (const name of features) addAll(this.features, { [name]: 1 });
    for (const key of COUNTED) addAll(this.figures[key], figures[key]);
  }

  /** For people, without an end of line. */
  text(): string {
    const { virtualMs, acknowledged, ordered, answered, fresh, failed, unknown } = this.figures;
    const { longestMs, convergenceMs, views, cuts } = this.figures;
    const hours = (virtualMs / 3_600_000).toFixed(2);
    return [
      `virtual time ${hours} h; longest request ${longestMs} ms, longest way to rest ${convergenceMs} ms, ${views} views`,
      `requests: ${acknowledged} updates (${ordered} forced), ${answered} queries (${fresh} fresh) done; ` +
        `${failed} failed, ${unknown} unknown`,
      `states: ${cuts} comparisons under load`,
      `members: ${counts(this.figures.membership)}`,
      `faults: ${counts(this.figures.faults)}`,
      `frames: ${counts(this.figures.frames)}`,
      `offline clients: ${counts(this.figures.offline)}`,
      `features: ${counts(this.features, (seeds) => `${Math.round((100 * seeds) / this.seeds)}%`)}`,
      ...waiverLines(this.figures.exemptions, this.figures.partialChecks),
    ].join('\n');
  }
}

function addAll(sums: Record<string, number>, more: Readonly<Record<string, number>>): void {
  for (const [name, count] of Object.entries(more)) sums[name] = (sums[name] ?? 0) + count;
}

const counts = (
  figures: Readonly<Record<string, number>>,
  format: (count: number) => string = String,
): string =>
  Object.entries(figures)
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, count]) => `${name} ${format(count)}`)
    .join(', ') || 'none';
