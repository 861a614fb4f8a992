/** The releases, and the folder that holds what each of them wrote. */

import { join } from 'node:path';
import { ROOT } from '../docs/pages.js';

/** Four releases have version 0.1.0, so commits name those. */
export const RELEASED = [
  ...['12d5f3d1', '4342f3c', '14286d9', '3ff2e899'],
  ...['0.2.0', '0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0', '0.8.0', '0.9.0', '0.10.0'],
];

export const hadEditions = (release: string): boolean =>
  RELEASED.slice(0, RELEASED.indexOf('0.8.0') + 1).includes(release);

/** The newest protocol of the latest release. */
export const RELEASED_PROTOCOL = 13;

export const recorded = (...path: readonly string[]): string =>
  join(ROOT, 'test/compat/releases', ...path);
