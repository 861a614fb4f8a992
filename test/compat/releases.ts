/** The releases, and the folder that holds what each of them wrote. */

import { join } from 'node:path';
import { RELEASES } from '../../src/compat/capabilities.js';
import { ROOT } from '../docs/pages.js';

export const RELEASED = Object.entries(RELEASES).filter(([name]) => name !== 'next');

export const recorded = (...path: readonly string[]): string =>
  join(ROOT, 'test/compat/releases', ...path);
