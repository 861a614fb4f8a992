// Bundles page/service-worker.ts after each build, with the lists of that build's files.

import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { build, type Plugin } from 'vite';
import type { PrecacheEntry } from 'workbox-precaching';

const pathOf = (file: string) => encodeURI(`/${file}`);

/** Hosts also serve help.html as /help, and help/index.html as /help/. */
const aliasesOf = (path: string) => [
  path,
  path.replace(/(\/index)?\.html$/, ''),
  path.replace(/index\.html$/, ''),
];

function entryOf(folder: string, file: string): PrecacheEntry {
  const hash = createHash('sha256')
    .update(readFileSync(join(folder, file)))
    .digest('base64');
  // Hosts may rewrite HTML. Other files must match, because many hosts answer with index.html if a file is missing.
  return file.endsWith('.html')
    ? { url: pathOf(file), revision: hash }
    : { url: pathOf(file), revision: null, integrity: `sha256-${hash}` };
}

export const serviceWorker = (): Plugin => ({
  name: 'service-worker',
  async writeBundle({ dir = 'dist' }, bundle) {
    const builtFiles = Object.keys(bundle).filter((file) => !file.endsWith('.map'));
    const publicPaths = readdirSync(dir, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => relative(dir, join(parentPath, name)).replaceAll('\\', '/'))
      .filter((file) => !(file in bundle))
      .map(pathOf);
    await build({
      configFile: false,
      publicDir: false,
      logLevel: 'warn',
      define: {
        BUILT_FILES: builtFiles.map((file) => entryOf(dir, file)),
        PUBLIC_PATHS: [...new Set(publicPaths.flatMap(aliasesOf))],
      },
      build: {
        outDir: dir,
        emptyOutDir: false,
        rolldownOptions: {
          input: 'page/service-worker.ts',
          output: { format: 'iife', entryFileNames: 'service-worker.js' },
        },
      },
    });
  },
});
