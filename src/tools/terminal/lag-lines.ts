/** Draws the members' value timestamps while a fault is in effect, so that the user sees a replica fall behind. */

import { counted } from '../../base/text/phrases.js';
import type { PlainTimestamp } from '../../client/api.js';
import { type Condition, conditionOf, membersOf, merged } from './faults.js';
import { type Line, pad, span } from './line.js';
import { shortTimestamp } from './results-pane.js';
import type { ClusterFaults } from './state.js';

/** The log keeps its room, however many replicas differ. */
const LINES_MAX = 3;

/** More members with one timestamp are only counted. */
const NAMES_MAX = 4;

interface Group {
  readonly names: string[];
  readonly condition: Condition | null;
  readonly timestamp: PlainTimestamp | null;
}

/** Draws one line for each group of members with the same timestamp and fault. Empty without a fault. */
export function lagLines(faults: ClusterFaults): Line[] {
  const groups = groupsOf(faults);
  const broken = groups.filter(({ condition }) => condition !== null);
  if (broken.length === 0) return [];
  const newest = newestIn(faults);
  // Healthy members differ only for a moment, and the panel must not jump.
  const names = groups.flatMap((group) => (group.condition === null ? group.names : []));
  const ahead: Group[] = names.length === 0 ? [] : [{ names, condition: null, timestamp: newest }];
  const shown = [...ahead, ...broken].slice(0, LINES_MAX);
  const width = Math.max(...shown.map((group) => labelOf(group).length));
  return shown.map((group) => [
    span(` ${pad(labelOf(group), width)}  `, group.condition === null ? 'plain' : 'warning'),
    ...timestampSpans(group, newest),
  ]);
}

function groupsOf(faults: ClusterFaults): Group[] {
  const groups = new Map<string, Group>();
  for (const name of membersOf(faults)) {
    const [condition, timestamp] = [conditionOf(faults, name), faults.timestamps.get(name) ?? null];
    const key = `${condition} ${timestamp && shortTimestamp(timestamp)}`;
    const group = groups.get(key) ?? { names: [], condition, timestamp };
    groups.set(key, { ...group, names: [...group.names, name] });
  }
  return [...groups.values()];
}

function labelOf({ names, condition }: Group): string {
  const label = names.length > NAMES_MAX ? `${names.length} replicas` : names.join(' ');
  return condition === null ? label : `${label}, ${condition}`;
}

/** Merges the timestamps of the members without a fault. */
const newestIn = (faults: ClusterFaults): PlainTimestamp =>
  [...faults.timestamps]
    .flatMap(([name, timestamp]) => (conditionOf(faults, name) === null ? [timestamp ?? {}] : []))
    .reduce(merged, {});

/** Describes a timestamp by the origins of the newest one. `lag` is empty unless the timestamp is behind. */
function compare(timestamp: PlainTimestamp, newest: PlainTimestamp): { at: string; lag: string } {
  const origins = Object.keys(newest);
  const own = origins.map((origin) => [origin, timestamp[origin] ?? 0] as const);
  const text = shortTimestamp(origins.length === 0 ? timestamp : Object.fromEntries(own));
  const lag = own.reduce(
    (sum, [origin, count]) => sum + Math.max(0, (newest[origin] ?? 0) - count),
    0,
  );
  return {
    at: text === '' ? 'no updates yet' : `at ${text}`,
    lag: lag === 0 ? '' : `${counted(lag, 'record')} behind`,
  };
}

function timestampSpans({ timestamp, condition }: Group, newest: PlainTimestamp): Line {
  if (timestamp === null) return [span('timestamp unknown', 'faint')];
  const { at, lag } = compare(timestamp, newest);
  const remedy = condition === 'cut off' ? '; F7 asks it' : '';
  return [span(at, 'strong'), ...(lag === '' ? [] : [span(`  ${lag}${remedy}`, 'warning')])];
}

/** Returns ` at rm-1:0 rm-2:0, 2 records behind`, or an empty text if the member is not known to be behind. */
export function describeLag(faults: ClusterFaults, name: string): string {
  const timestamp = faults.timestamps.get(name) ?? null;
  const { at, lag } =
    timestamp === null ? { at: '', lag: '' } : compare(timestamp, newestIn(faults));
  return lag === '' ? '' : ` ${at}, ${lag}`;
}
