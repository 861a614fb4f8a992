/** The data of every release open whole. first-release.integration.test.ts covers the first release. */

import { mkdirSync } from 'node:fs';
import { expect } from 'chai';
import { LonePostgres } from '../../../bench/beside/lone-postgres.js';
import { executablePath } from '../../tools/page/browser.js';
import { Installation } from '../installation.js';
import { recorded, RELEASED } from '../releases.js';
import { fixturesIn, openFixture } from './open-fixture.js';
import { recordFixtures, recordRows, recordSites } from './record.js';

describe('the data', () => {
  let installation: Installation;
  let postgres: LonePostgres | null = null;

  before(() => {
    installation = new Installation();
  });

  after(async () => {
    await installation.close();
    await postgres?.close();
  });

  for (const [release] of RELEASED.slice(1)) {
    const folder = recorded(release);
    const fixtures = fixturesIn(folder);
    expect(fixtures, `${release} lacks fixtures: run "npm run record"`).to.have.length.above(5);
    for (const [name, fixture] of fixtures) {
      it(`of ${release} open whole: ${name}`, async function () {
        if (fixture.device?.databases && executablePath === undefined) this.skip();
        if (fixture.postgres && (postgres ??= await LonePostgres.start()) === null) this.skip();
        await openFixture({ folder, installation, postgres }, fixture);
      });
    }
  }

  describe('of this build', () => {
    const folder = (): string => installation.path('recorded');
    before(() => mkdirSync(folder()));
    before('record a replica', () => recordFixtures(installation, folder(), 'disk'));
    before('record sites', () => recordSites(installation, folder()));
    before('record rows', () => recordRows(installation, folder()));

    for (const name of ['disk-killed', 'disk-backup', 'disk-archive', 'sites', 'rows']) {
      it(`can be recorded for a release, and open whole: ${name}`, async () => {
        const fixtures = new Map(fixturesIn(folder()));
        expect(fixtures.size).to.equal(5);
        const fixture = fixtures.get(`${name}.json`);
        if (fixture === undefined) expect.fail(`${name} was not recorded`);
        await openFixture({ folder: folder(), installation }, fixture);
      });
    }
  });
});
