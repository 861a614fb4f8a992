/** Describes wrong clocks, and what they have left in the data, for operators (rules A8, H). */

import type { MemberStatus } from './api.js';

/** A clock that is further than this from the others' is wrong. */
const CLOCK_WRONG_MS = 10_000;

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

export function clockWarnings(members: readonly MemberStatus[]): string[] {
  return [...members.flatMap(wrongClock), ...members.flatMap(floorAhead), ...stampsAhead(members)];
}

function wrongClock({ name, clockAheadMs }: MemberStatus): string[] {
  if (clockAheadMs === null || Math.abs(clockAheadMs) <= CLOCK_WRONG_MS) return [];
  const side = clockAheadMs > 0 ? 'ahead of' : 'behind';
  return [
    `the clock of ${name} is ${Math.round(Math.abs(clockAheadMs) / 1000)} s ${side} the others'`,
  ];
}

function floorAhead({ name, floorAheadMs = 0 }: MemberStatus): string[] {
  if (floorAheadMs === 0) return [];
  return [
    `${name} rejects causal updates as EXPIRED for the next ${span(floorAheadMs)}, because a clock is or was wrong`,
    'it repairs itself once the clocks are right and every member is upgraded and running, or retired',
  ];
}

function stampsAhead(members: readonly MemberStatus[]): string[] {
  const aheadMs = Math.max(0, ...members.map(({ stampsAheadMs = 0 }) => stampsAheadMs));
  if (aheadMs === 0) return [];
  return [
    `write times are ${span(aheadMs)} ahead of the clocks; updates work, but check the clocks`,
  ];
}

function span(ms: number): string {
  if (ms >= 2 * DAY_MS) return `${Math.round(ms / DAY_MS)} days`;
  return ms >= 2 * HOUR_MS ? `${Math.round(ms / HOUR_MS)} hours` : `${Math.ceil(ms / 1000)} s`;
}
