import { mkdirSync } from 'node:fs';
import { expect } from 'chai';
import { executablePath } from '../../tools/page/browser.js';
import { Installation } from '../installation.js';
import { fixturesIn, openFixture } from './open-fixture.js';
import { recordRows } from './record-rows.js';
import { recordSites } from './record-sites.js';
import { recordFixtures } from './record.js';

const NAMES = [
  'disk-killed',
  'disk-backup',
  'disk-archive',
  'sites',
  'refill',
  'rows',
  'rows-browser',
];

describe('the data of this build', () => {
  let installation: Installation;
  before(() => {
    installation = new Installation();
  });
  after(() => installation.close());

  const folder = (): string => installation.path('recorded');
  before(function () {
    if (executablePath === undefined) this.skip();
    mkdirSync(folder());
  });
  before('record a replica', () => recordFixtures(installation, folder(), 'disk'));
  before('record sites', () => recordSites(installation, folder()));
  before('record rows', () => recordRows(installation, folder()));

  for (const name of NAMES) {
    it(`can be recorded for a release, and open whole: ${name}`, async () => {
      const fixtures = new Map(fixturesIn(folder()));
      expect(fixtures.size).to.equal(NAMES.length);
      const fixture = fixtures.get(`${name}.json`);
      if (fixture === undefined) expect.fail(`${name} was not recorded`);
      await openFixture({ folder: folder(), installation }, fixture);
    });
  }
});
