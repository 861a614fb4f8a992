import { execSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';

describe('a package made in a checkout that holds secrets', () => {
  const root = join(import.meta.dirname, '../../..');
  let folder: string;

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-secrets-'));
  });

  after(() => rmSync(folder, { recursive: true, force: true }));

  it('has the deployment files and none of the secrets', () => {
    const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as object;
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ ...manifest, scripts: {} }));
    cpSync(join(root, 'deploy'), join(folder, 'deploy'), { recursive: true });
    mkdirSync(join(folder, 'examples'));
    const secrets = [
      'deploy/cluster.key',
      'deploy/secret.yaml',
      'examples/a.key',
      'examples/a.pem',
      'examples/a.token',
      'examples/.env',
    ];
    for (const secret of secrets) writeFileSync(join(folder, secret), 'secret');
    const listing = execSync('npm pack --dry-run --json --offline', {
      cwd: folder,
      encoding: 'utf8',
    });
    expect(secrets.filter((secret) => listing.includes(secret))).to.deep.equal([]);
    const recipes = readdirSync(join(root, 'deploy')).filter(
      (name) => !/\.(?:key|pem|token|env)$/.test(name),
    );
    expect(recipes.filter((name) => !listing.includes(`deploy/${name}`))).to.deep.equal([]);
  });
});
