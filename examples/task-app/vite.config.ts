import { defineConfig } from 'vitest/config';
import { serviceWorker } from './service-worker-plugin.ts';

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
  plugins: [serviceWorker()],
  // `dedupe` and `external` make a linked clone of hearsay act like an installed package.
  resolve: { dedupe: ['react'] },
  test: {
    root: '.',
    testTimeout: 120_000,
    server: { deps: { external: [/\/dist\/src\/library\//] } },
  },
});
