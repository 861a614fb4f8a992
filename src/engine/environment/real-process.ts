/** The `process` that Node.js itself uses. Jest gives each test file a copy, whose events and variables have no effect. */

import { runInThisContext } from 'node:vm';

export const realProcess = runInThisContext('process') as NodeJS.Process;
