/** Tests that the releases' data open whole. first-release.integration.test.ts covers the first release. */

import { expect } from 'chai';
import { LonePostgres } from '../../../bench/beside/lone-postgres.js';
import { executablePath } from '../../tools/page/browser.js';
import { Installation } from '../installation.js';
import { recorded, RELEASED } from '../releases.js';
import { fixturesIn, openFixture } from './open-fixture.js';

/** CI opens all data of the newest release, and the data that a kill has left of each other release. */
const levelOf = (release: string, name: string): string =>
  release === RELEASED.at(-1) || /^(disk|disk-killed|tables-killed|kv-killed)(\.json)?$/.test(name)
    ? 'ci'
    : 'full';

export function testReleaseData(level: 'ci' | 'full'): void {
  let installation: Installation;
  let postgres: LonePostgres | null = null;

  before(() => {
    installation = new Installation();
  });

  after(async () => {
    await installation.close();
    await postgres?.close();
  });

  for (const release of RELEASED.slice(1)) {
    const folder = recorded(release);
    const fixtures = fixturesIn(folder);
    expect(fixtures, `${release} lacks fixtures: run "npm run record"`).to.have.length.above(5);
    for (const [name, fixture] of fixtures) {
      if (levelOf(release, name) !== level) continue;
      it(`of ${release} open whole: ${name}`, async function () {
        if (fixture.device?.databases && executablePath === undefined) this.skip();
        if (fixture.postgres && (postgres ??= await LonePostgres.start()) === null) this.skip();
        await openFixture({ folder, installation, postgres }, fixture);
      });
    }
  }
}
