/** `npm run docs`: updates the reference of commands and flags. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CLI_PAGE, withReference } from './cli-reference.js';
import { read, ROOT } from './pages.js';

writeFileSync(join(ROOT, CLI_PAGE), withReference(read(CLI_PAGE)));
