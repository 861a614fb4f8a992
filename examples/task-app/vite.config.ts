import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from 'vite';
import { VitePWA } from 'vite-plugin-pwa';
import { defineConfig } from 'vitest/config';

const isPublic = (file: string) => existsSync(join(import.meta.dirname, 'page/public', file));

// Stamps each built page with its hash. By that stamp, the worker recognises the page of its own build.
const stamps = new Map<string, string>();
const buildStamp: Plugin = {
  name: 'build-stamp',
  apply: 'build',
  transformIndexHtml: {
    order: 'post',
    handler(html, { path }) {
      const content = createHash('sha256').update(html).digest('hex');
      stamps.set(path, content);
      return [{ tag: 'meta', attrs: { name: 'build', content }, injectTo: 'head' }];
    },
  },
};

// Bundles page/service-worker.ts with the list of the build's files. page/release.tsx registers that worker.
const serviceWorker = VitePWA({
  strategies: 'injectManifest',
  srcDir: '.',
  filename: 'service-worker.ts',
  injectRegister: false,
  manifest: false,
  injectManifest: {
    // The page registers a classic worker.
    rollupFormat: 'iife',
    globPatterns: ['{**,.well-known/**}/*'],
    globIgnores: ['**/*.map'],
    maximumFileSizeToCacheInBytes: Number.MAX_SAFE_INTEGER,
    // Every file gets a revision, because a name may lack a hash.
    dontCacheBustURLsMatching: /^$/,
    manifestTransforms: [
      (files) => ({
        manifest: files.map((file) => ({
          ...file,
          isPublic: isPublic(file.url),
          stamp: stamps.get(`/${file.url}`),
        })),
      }),
    ],
  },
});

export default defineConfig({
  root: 'page',
  build: {
    outDir: '../dist',
    emptyOutDir: true,
    // One script holds React, the store and the service.
    chunkSizeWarningLimit: 1200,
    // The hooks' "use client" concerns only server components.
    rolldownOptions: { checks: { moduleLevelDirective: false } },
  },
  plugins: [buildStamp, serviceWorker],
  // `dedupe` and `external` make a linked clone of hearsay act like an installed package.
  resolve: { dedupe: ['react'] },
  test: {
    root: '.',
    testTimeout: 120_000,
    server: { deps: { external: [/\/dist\/src\/library\//] } },
  },
});
