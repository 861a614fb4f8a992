/** A difference between machines is reported exactly if the service's code can show it (rule A35). */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { Arithmetic, measureArithmetic } from '../../../src/engine/environment/arithmetic.js';
import { mathUsesIn } from '../../../src/engine/environment/math-uses.js';
import { usePortablePowers } from '../../../src/engine/environment/powers.js';
import { sampleService } from './sample-service.js';

describe('the arithmetic of a machine', () => {
  let folder: string;

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'hearsay-math-'));
    mkdirSync(join(folder, 'node_modules/geo'), { recursive: true });
    writeFileSync(join(folder, 'node_modules/geo/index.js'), 'exports.east = Math.cos;');
    writeFileSync(join(folder, 'rates.ts'), 'export const grown = (x: number) => 1.05 ** x;');
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  function filesWith(code: string): string[] {
    const file = join(folder, 'service.ts');
    writeFileSync(file, `import 'hearsay'; import 'zod'; ${code}`);
    return [file];
  }

  const USES: Readonly<Record<string, string>> = {
    'store(Math.exp(x))': 'Math.exp',
    'const { floor, sin: wave } = Math; store(wave(floor(x)))': 'Math.sin',
    'store(Math.log(x) ** 2)': 'Math.log',
    'x **= y': 'Math.pow',
    "export { grown } from './rates.js'": 'Math.pow',
    "export { east } from 'geo'": 'Math.cos',
    "/** Math.exp */ store('**Math.exp**', Math.sqrt((x - y) ** 2), 2 ** 32, Math.round(x))": '',
  };
  for (const [code, paths] of Object.entries(USES)) {
    it(`finds ${paths || 'nothing'} in ${code}`, async () => {
      const uses = await mathUsesIn(filesWith(code));
      expect(uses && [...uses.keys()].join()).to.equal(paths);
    });
  }

  it('warns if a used function may differ, or if the code is unreadable', async () => {
    const [, , powers, others] = measureArithmetic().split('/');
    const warningOf = (code: string, sums: string): Promise<string | null> =>
      new Arithmetic({ sourceFiles: () => filesWith(code) }).warningAbout(
        `s390x/v1/${sums}`,
        'rm-2',
      );
    expect(await warningOf('store(x ** y)', `${powers}/${others}`)).to.equal(null);
    expect(await warningOf('store(Math.exp(x))', `0/${others}`)).to.equal(null);
    expect(await warningOf('store(x * y)', '0/0')).to.equal(null);
    for (const sums of [`0/${others}`, `${powers}/0`])
      expect(await warningOf('store(x ** y)', sums)).to.match(
        /rm-2 \(s390x, Node.js v1\).* Math.pow in .*service.ts/,
      );
    expect(await warningOf('store(Math[name](x))', '0/0')).to.contain('uses Math.exp');
    expect(await warningOf("import 'missing'", '0/0')).to.contain('may use');
  });

  it('has the checksums that journals of x64 hold', function () {
    if (process.arch !== 'x64') this.skip();
    usePortablePowers();
    expect(measureArithmetic()).to.equal(`x64/${process.version}/36f1b3d1/2201ac41`);
  });

  it('knows the files that have defined a service', () => {
    const urls = [import.meta.resolve('./sample-service.js'), import.meta.url];
    expect(sampleService('apply', () => {}).sourceFiles?.()).to.deep.equal(
      urls.map((url) => fileURLToPath(url)),
    );
  });
});
