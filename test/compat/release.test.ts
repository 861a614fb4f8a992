import { expect } from 'chai';
import { HEARSAY_VERSION } from '../../src/compat/release.js';
import type { Field } from '../../src/wire/fields.js';
import { MESSAGES } from '../../src/wire/messages.js';
import { NEWEST_PROTOCOL } from '../../src/wire/versions.js';
import { read } from '../docs/pages.js';
import { RELEASED } from './releases.js';

/** Counts the messages and their fields that a peer of this version may receive. */
function sizeOf(protocol: number): [messages: number, fields: number] {
  const known = Object.values(MESSAGES).filter(({ since }) => since <= protocol);
  const fields = known.flatMap((each) =>
    'shape' in each ? Object.values<Field<unknown>>(each.shape) : [],
  );
  return [known.length, fields.filter(({ since = 0 }) => since <= protocol).length];
}

describe('the version that processes report', () => {
  it('is the last in the list of releases, and so needs recorded data', () => {
    expect(RELEASED.at(-1)).to.equal(HEARSAY_VERSION);
  });

  it('is that of the package, and leads the changelog', () => {
    for (const file of ['package.json', 'package-lock.json'])
      expect(JSON.parse(read(file)), file).to.have.property('version', HEARSAY_VERSION);
    expect(/^## (\d\S+)/m.exec(read('CHANGELOG.md'))?.[1]).to.equal(HEARSAY_VERSION);
  });
});

describe('a new message or field', () => {
  it('has a version that this program speaks', () => {
    expect(sizeOf(NEWEST_PROTOCOL)).to.deep.equal(sizeOf(Number.POSITIVE_INFINITY));
  });
});
