/** `npm run site [-- --base /PATH/]`: builds the manual as a static site in dist-site. A broken link fails the build. */

import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { build } from 'vitepress';
import { copyPages, ROOT } from './pages.mjs';

const { values } = parseArgs({ options: { base: { type: 'string', default: '/' } } });
const base = `/${values.base}/`.replaceAll(/\/+/g, '/');

copyPages();
await build(join(ROOT, 'site'), { base, outDir: join(ROOT, 'dist-site') });
