import { mkdirSync } from 'node:fs';
import { expect } from 'chai';
import { Installation } from '../installation.js';
import { fixturesIn, openFixture } from './open-fixture.js';
import { recordFixtures, recordRows, recordSites } from './record.js';

describe('the data of this build', () => {
  let installation: Installation;
  before(() => {
    installation = new Installation();
  });
  after(() => installation.close());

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
