/** The spellings of a time that hearsay reads. */

import { expect } from 'chai';
import { datetimeFrom } from '../../src/base/text/datetime.js';

const TIMES = {
  '2026': '2026-01-01T00:00:00',
  '2026-02': '2026-02-01T00:00:00',
  '0024-02-29': '0024-02-29T00:00:00',
  '2026-02-03T10': '2026-02-03T10:00:00',
  '2026-02-03t10:30z': '2026-02-03T10:30:00Z',
  '2026-02-03 10:30:15,250+01': '2026-02-03T10:30:15.250+01:00',
  '2026-02-03 10:30:15 -0530': '2026-02-03T10:30:15-05:30',
  '2026-02-03 10:30:15 UTC': '2026-02-03T10:30:15Z',
  '2026-02-03T10:30:00+09:00[Asia/Tokyo][u-ca=japanese]': '2026-02-03T10:30:00+09:00',
  '2026-12-31T24:00:00+01:00': '2027-01-01T00:00:00+01:00',
  '2016-12-31T23:59:60Z': '2016-12-31T23:59:60Z',
};

const OTHERS = [
  '',
  '1770117000000',
  '2026-02-29',
  '2026-13',
  '2026-02-00',
  '2026-2-3',
  '2026-02-03Z',
  '2026-02-03T24:00:01',
  '2026-02-03T10:60',
  '2026-02-03T10:30+24:00',
  '2026-02-03T10:30[Asia/Tokyo]',
  '2026-02-03T10:30Z\n',
  '9999-12-31T24:00',
];

describe('the text of a time', () => {
  it('gets one form, with its own offset', () => {
    for (const [text, time] of Object.entries(TIMES))
      expect(datetimeFrom(text), text).to.equal(time);
  });

  it('is no time if its instant is in doubt', () => {
    for (const text of OTHERS) expect(datetimeFrom(text), text).to.equal(null);
  });
});
