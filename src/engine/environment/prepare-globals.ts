/** Replaces the globals that a service's file may keep from its import. Their behaviour outside updates stays. */

import { installFollowers } from './followers.js';
import { noteFormatters } from './formatters.js';

export function prepareGlobals(): void {
  installFollowers();
  noteFormatters();
}
