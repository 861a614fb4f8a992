/** Describes wrong clocks, and what they have left in the data, for operators (rules A8, H). */

import type { MemberStatus } from './api.js';

/** A clock that is further than this from the others' is wrong. */
const CLOCK_WRONG_MS = 10_000;

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

export function clockWarnings(members: readonly MemberStatus[]): string[] {
  return [...members.flatMap(wrongClock), ...floorsAhead(members), ...stampsAhead(members)];
}

function wrongClock({ name, clockAheadMs }: MemberStatus): string[] {
  if (clockAheadMs === null || Math.abs(clockAheadMs) <= CLOCK_WRONG_MS) return [];
  const side = clockAheadMs > 0 ? 'ahead of' : 'behind';
  return [
    `the clock of ${name} is ${Math.round(Math.abs(clockAheadMs) / 1000)} s ${side} the others'`,
  ];
}

function floorsAhead(members: readonly MemberStatus[]): string[] {
  const lines = members.flatMap(({ name, floorAheadMs = 0 }) =>
    floorAheadMs === 0
      ? []
      : [
          `${name} rejects causal updates as EXPIRED for the next ${span(floorAheadMs)}, because a clock is or was wrong`,
        ],
  );
  const remedy =
    'set the clocks right, and upgrade and start (or retire) every member; the repair is then automatic';
  return lines.length === 0 ? [] : [...lines, remedy];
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
