/** Installs the packed package into a project. Its declared dependencies are links, so no test needs the registry. */

import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { PROJECT, type ProjectCopy } from './project-copy.js';

export const PACKAGE = 'node_modules/hearsay';

const manifestIn = (folder: string) =>
  JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
    dependencies: object;
    bin: { hearsay: string };
  };

export const dependenciesOf = (folder: string): string[] =>
  Object.keys(manifestIn(folder).dependencies);

/** Resolves with the path of the command. */
export async function installPacked(project: ProjectCopy): Promise<string> {
  const packing = ['pack', '--json', '--ignore-scripts', '--pack-destination', project.folder];
  const packed = await project.run('npm', packing, { cwd: PROJECT });
  expect(packed.status, packed.stderr).to.equal(0);
  const [{ filename }] = JSON.parse(packed.stdout) as [{ filename: string }];
  const folder = project.path(PACKAGE);
  mkdirSync(folder, { recursive: true });
  const unpacked = await project.run('tar', [
    '-xzf',
    filename,
    '--strip-components=1',
    '-C',
    PACKAGE,
  ]);
  expect(unpacked.status, unpacked.stderr).to.equal(0);
  linkPackages(project, dependenciesOf(folder));
  return join(folder, manifestIn(folder).bin.hearsay);
}

export function linkPackages(project: ProjectCopy, names: readonly string[]): void {
  for (const name of names) {
    const link = project.path(`node_modules/${name}`);
    if (existsSync(link)) continue;
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(PROJECT, 'node_modules', name), link);
  }
}
