/** Finds out whether a service runs on the engine of another release, which this process cannot replace. */

import { IMPORT_REMEDY, importedReleaseText } from '../../base/text/imported-release.js';
import { HEARSAY_VERSION } from '../../compat/release.js';
import type { Service } from '../../engine/service/define.js';

export const importedReleaseOf = ({ release }: Service): string | null =>
  release === HEARSAY_VERSION ? null : release;

export function importWarnings(service: Service): string[] {
  const release = importedReleaseOf(service);
  if (release === null) return [];
  return [
    `this process of hearsay ${HEARSAY_VERSION} ${importedReleaseText(release)}; ${IMPORT_REMEDY}`,
  ];
}
