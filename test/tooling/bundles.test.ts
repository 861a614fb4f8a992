import { readdirSync, readFileSync } from 'node:fs';
import { isAscii } from 'node:buffer';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { PROJECT, ProjectCopy } from './project-copy.js';

const load = <Module>(path: string) =>
  import(pathToFileURL(join(PROJECT, path)).href) as Promise<Module>;

describe('the bundles', () => {
  it('have only ASCII in the command, which is read as Latin-1', () => {
    const folder = join(PROJECT, 'dist/src/program');
    const commands = readdirSync(folder).filter((name) => name.endsWith('.cjs'));
    expect(commands.map((name) => isAscii(readFileSync(join(folder, name))))).to.deep.equal([true]);
  });

  it('export the functions and classes of the sources, under the same names', async () => {
    const namesIn = async (path: string) =>
      Object.entries(await load<Record<string, { name?: string }>>(path)).map(([key, { name }]) => [
        key,
        name,
      ]);
    for (const entry of ['index', 'testing', 'kysely', 'offline-node', 'device-node', 'react']) {
      const bundled = await namesIn(`dist/src/library/${entry}.js`);
      expect(bundled).to.deep.equal(await namesIn(`dist/src/${entry}.js`));
    }
  });
});

describe("the build's checks", () => {
  let checks: {
    inAscii(bundle: string): Promise<string>;
    expectComplete(root: string, metafile: object): void;
  };
  before(async () => {
    checks = await load('scripts/bundle-checks.mjs');
  });

  it('escape regular expressions without changing what they match', async () => {
    const ascii = await checks.inAscii(
      '// src/a.ts\n/** £ */\n[/^£[à-ï]$/.test("£é"), /^[🎬]$/u.test("🎬"), /\\\\é/.test("\\\\é")].join()',
    );
    expect(isAscii(Buffer.from(ascii))).to.equal(true);
    expect(runInNewContext(ascii)).to.equal('true,true,true');
  });

  for (const code of ['String.raw`£`', '/\\£/']) {
    it(`reject ${code}, which an escape would change`, async () => {
      const failure = await checks.inAscii(`// src/a.ts\nuse(${code});`).catch(String);
      expect(failure).to.include('src/a.ts has a character beyond ASCII');
    });
  }

  const FAULTS = [
    ['an undeclared package', '', ['mocha'], 'imports mocha'],
    ['a missing thread', 'new URL("./lost-main.js", import.meta.url)', [], 'starts ./lost-main.js'],
    [
      "a package's folder",
      '// node_modules/fonts/index.js\nread(__dirname)',
      [],
      'fonts/index.js looks',
    ],
  ] as const;
  for (const [fault, text, packages, message] of FAULTS) {
    it(`reject a bundle that needs ${fault}`, () => {
      const project = new ProjectCopy(['package.json']);
      const imports = ['node:fs', 'zod/v4', ...packages].map((path) => ({ path, external: true }));
      project.write('bundle.js', text);
      try {
        expect(() =>
          checks.expectComplete(project.folder, {
            inputs: {
              'node_modules/debug/node.js': {
                imports: [{ path: 'supports-color', external: true }],
              },
              'src/a.ts': { imports },
            },
            outputs: { 'bundle.js': {} },
          }),
        ).to.throw(message);
      } finally {
        project.remove();
      }
    });
  }
});
