/** The names of the built-in services. Unlike registry.ts, this file loads no engine. */

import { HearsayError } from '../base/errors.js';
import { alternatives, show } from '../base/text/phrases.js';

export const BUILT_IN_NAMES: readonly string[] = ['movies', 'kv', 'hungry'];

export function unknownService(name: string): HearsayError {
  const hint = alternatives(name, BUILT_IN_NAMES);
  return new HearsayError('INVALID', `there is no service ${show(name)}; ${hint}`);
}
