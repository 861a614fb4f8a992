import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { expect } from 'chai';

const ROOT = new URL('../../../', import.meta.url);

describe('the tests that other systems skip', () => {
  it('exist', async () => {
    const table = new URL('scripts/other-systems.mjs', ROOT).href;
    const { NEEDS } = (await import(table)) as { NEEDS: { tests: string[] }[] };
    const files = readdirSync(new URL('test', ROOT), { recursive: true, encoding: 'utf8' }).map(
      (file) => file.replaceAll('\\', '/'),
    );
    const isStale = (row: string): boolean => {
      const [path = '', words = ''] = row.split(': ');
      return !files.some(
        (file) =>
          file.startsWith(path) &&
          readFileSync(new URL(`test/${file}`, ROOT), 'utf8').includes(words),
      );
    };
    expect(NEEDS.flatMap(({ tests }) => tests).filter(isStale)).to.deep.equal([]);
  });

  it('do not run there, and name the reason', () => {
    const words = [
      'node_modules/mocha/bin/mocha.js',
      '--no-color',
      'dist/test/docs/certificates.integration.test.js',
    ];
    const env = { ...process.env, TEST_SYSTEM: 'win32' };
    const output = execFileSync(process.execPath, words, { cwd: ROOT, env, encoding: 'utf8' });
    expect(output).to.match(/\(needs a POSIX shell\).* 0 passing.* \d+ pending/s);
  });
});
