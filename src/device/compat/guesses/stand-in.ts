/** Guesses from its fields whether the cluster's answer means what the page's query would return (rule A44). */

import { isContainer, isSameJson } from '../../../base/json/same-values.js';
import type { Gap, OwnRun } from '../../row-gaps.js';

/** Whether the cluster's answer can stand in for a run that has read these gaps. Its query may have other fields than the page's. */
export function canStandIn(answer: unknown, run: OwnRun, gaps: readonly Gap[]): boolean {
  const isSelected = (row: object): boolean =>
    run.selections.some((columns) => isSameJson(columns.toSorted(), Object.keys(row).sort()));

  function hasFieldsOf(own: unknown, found: unknown): boolean {
    if (!isContainer(found)) return found !== undefined && (found === null || !isContainer(own));
    if (own === undefined || own === null) return isSelected(found);
    if (!isContainer(own) || Array.isArray(own) !== Array.isArray(found)) return false;
    if (Array.isArray(found))
      return found.every((item, at) => hasFieldsOf(own[at] ?? own[0], item));
    return Object.keys(own).every((field) => hasFieldsOf(own[field], found[field]));
  }

  return gaps.every(({ cause }) => cause !== 'reused') && hasFieldsOf(run.value, answer);
}
