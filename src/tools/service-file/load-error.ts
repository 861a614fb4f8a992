/** The error for a service's file that cannot be loaded. */

import { HearsayError } from '../../base/errors.js';

/** Its message may quote several lines of code or SQL. */
export class LoadError extends HearsayError {
  constructor(file: string, why: string, cause?: unknown) {
    super('INVALID', `the service in ${file} cannot be loaded: ${why}`, { cause });
  }
}
