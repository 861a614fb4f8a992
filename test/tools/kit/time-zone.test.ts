import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { buildSync } from 'esbuild';
import { replaceMember } from '../../../src/engine/environment/replace-global.js';
import { useZone } from '../../../src/tools/kit/time-zone.js';

const ZONE = 'Etc/GMT-14';
const offset = (): number => new Date(0).getTimezoneOffset();

describe("the kit's time zone", () => {
  function expectChangeAndReturn(use: typeof useZone): void {
    const before = offset();
    const undo = use(ZONE, () => expect.fail('the zone has stayed'));
    const during = offset();
    undo();
    expect([during, offset()]).to.deep.equal([-14 * 60, before]);
  }

  it('changes although the test has a copy of the process, as under Jest', () => {
    const { outputFiles } = buildSync({
      entryPoints: [fileURLToPath(new URL('../../../src/tools/kit/time-zone.js', import.meta.url))],
      ...{ bundle: true, write: false, platform: 'node', format: 'cjs' },
    });
    const copy = { env: {} };
    const require = (name: string): unknown =>
      name === 'node:process' ? copy : createRequire(import.meta.url)(name);
    const module = { exports: { useZone } };
    runInNewContext(outputFiles[0]?.text ?? '', { require, module, process: copy });
    expectChangeAndReturn(module.exports.useZone);
  });

  it('returns although deleting the variable has no effect, as on Windows', () => {
    const { env } = process;
    const restoreZone = useZone('Asia/Tokyo', () => {});
    const onlySetting = new Proxy({}, { set: (_, name, value) => Reflect.set(env, name, value) });
    const restoreEnv = replaceMember(process, 'env', () => onlySetting);
    try {
      expectChangeAndReturn(useZone);
    } finally {
      restoreEnv();
      restoreZone();
    }
  });
});
