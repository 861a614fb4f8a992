import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { defineConfig } from 'vitest/config';

/** Gives the service worker the list of this build's files. */
function writeServiceWorker({ dir = 'dist' }) {
  const files = readdirSync(dir, { recursive: true, encoding: 'utf8' })
    .filter((name) => statSync(`${dir}/${name}`).isFile())
    .map((name) => encodeURI(`/${name.replaceAll('\\', '/')}`).replace(/\/index\.html$/, '/'));
  const constants = `const CACHE = 'build-${Date.now()}', FILES = ${JSON.stringify(files)};\n`;
  writeFileSync(
    `${dir}/service-worker.js`,
    constants + readFileSync('page/service-worker.js', 'utf8'),
  );
}

export default defineConfig({
  root: 'page',
  build: {
    outDir: '../dist',
    emptyOutDir: true,
    // The page carries SQLite.
    chunkSizeWarningLimit: 2500,
    // The hooks' "use client" concerns only server components.
    rolldownOptions: { checks: { moduleLevelDirective: false } },
  },
  plugins: [{ name: 'service-worker', writeBundle: writeServiceWorker }],
  // `dedupe` and `external` make a linked clone of hearsay act like an installed package.
  resolve: { dedupe: ['react'] },
  test: {
    root: '.',
    testTimeout: 120_000,
    server: { deps: { external: [/\/dist\/src\/library\//] } },
  },
});
