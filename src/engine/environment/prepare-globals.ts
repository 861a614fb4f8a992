/** Replaces the globals that a service's file may keep from its import. Their behaviour outside updates stays. */

import { installFollowers } from './followers.js';
import { noteFormatters } from './formatters.js';

export function prepareGlobals(): void {
  installFollowers();
  // `hearsay/testing` notes the other classes. A missing time zone is too common to depend on the order of imports.
  noteFormatters(['Intl.DateTimeFormat']);
}
