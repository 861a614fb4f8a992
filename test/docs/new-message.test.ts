/** Applies the recipe "Add a message" of CONTRIBUTING.md to the sources. */

import { readFileSync } from 'node:fs';
import { runInThisContext } from 'node:vm';
import { expect } from 'chai';
import { build } from 'esbuild';
import { RELEASED_PROTOCOL } from '../compat/releases.js';
import { read, ROOT } from './pages.js';

const ENTRY = `
  export { encodeFrames, decodeFrame } from './src/wire/codec.js';
  export { NEWEST_PROTOCOL } from './src/wire/versions.js';`;

interface Changed {
  encodeFrames(messages: unknown[], version: number): Uint8Array[];
  decodeFrame(frame: Uint8Array): unknown[];
  readonly NEWEST_PROTOCOL: number;
}

const sideOf = (diff: string, omitted: '+' | '-'): string =>
  diff.replace(RegExp(`^\\${omitted}.*\\n`, 'gm'), '').replace(/^./gm, '');

/** Builds the codec with these diffs, and deletes each diff that has matched a file. */
async function buildWith(diffs: Set<string>): Promise<Changed> {
  const patched = (path: string): string => {
    let text = readFileSync(path, 'utf8');
    for (const diff of diffs) {
      // The version may have been raised since the last release.
      if (!text.includes(sideOf(diff, '-')))
        text = text.replace(sideOf(diff, '+'), sideOf(diff, '-'));
      if (text.includes(sideOf(diff, '-'))) diffs.delete(diff);
    }
    return text;
  };
  const { outputFiles } = await build({
    ...{ bundle: true, write: false, format: 'iife', globalName: 'changed' },
    stdin: { contents: ENTRY, resolveDir: ROOT },
    plugins: [
      {
        name: 'recipe',
        setup: (plugin) =>
          plugin.onLoad({ filter: /\.ts$/ }, ({ path }) => ({
            contents: patched(path),
            loader: 'ts',
          })),
      },
    ],
  });
  return runInThisContext(`(() => { ${outputFiles?.[0]?.text}; return changed; })()`) as Changed;
}

describe('the new message in CONTRIBUTING.md', () => {
  it('reaches upgraded peers, and no released peer', async () => {
    const [recipe = ''] = /^## Add a message\n[^]*?^## /m.exec(read('CONTRIBUTING.md')) ?? [];
    const diffs = new Set(
      [...recipe.matchAll(/^```diff\n([^]*?)^```/gm)].map(([, diff = '']) => diff),
    );
    const changed = await buildWith(diffs);
    expect([...diffs], 'diffs that match no file').to.deep.equal([]);
    const nudge = { kind: 'nudge', reason: 'why not' };
    const receivedWith = (protocol: number): unknown[] =>
      changed.encodeFrames([nudge], protocol).flatMap((frame) => changed.decodeFrame(frame));
    expect(receivedWith(changed.NEWEST_PROTOCOL)).to.deep.equal([nudge]);
    expect(receivedWith(RELEASED_PROTOCOL)).to.deep.equal([]);
  });
});
