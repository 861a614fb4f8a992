/** `npm run docs`: updates the generated tables of the reference. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './pages.js';
import { currentPages } from './reference.js';

for (const [page, text] of currentPages()) writeFileSync(join(ROOT, page), text);
