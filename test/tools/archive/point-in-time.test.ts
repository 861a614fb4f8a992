import { expect } from 'chai';
import {
  describeTime,
  isoTime,
  readPointInTime,
} from '../../../src/tools/archive/point-in-time.js';

describe('a point in time, typed in Berlin at 14:30 on 1 March 2026', () => {
  const zone = process.env['TZ'];
  const read = (typed: string): string =>
    isoTime(readPointInTime(typed, '--until', Date.parse('2026-03-01T13:30Z')));

  before(() => {
    process.env['TZ'] = 'Europe/Berlin';
  });

  after(() => {
    if (zone === undefined) delete process.env['TZ'];
    else process.env['TZ'] = zone;
  });

  it('is read in each form', () => {
    const forms = {
      '14:04': '2026-03-01T13:04:00.000Z',
      ' 9:04:05.5 ': '2026-03-01T08:04:05.500Z',
      '2:04 PM': '2026-03-01T13:04:00.000Z',
      '12:04am': '2026-02-28T23:04:00.000Z',
      '23:50': '2026-02-28T22:50:00.000Z',
      '13:04 UTC': '2026-03-01T13:04:00.000Z',
      '01:04+12': '2026-03-01T13:04:00.000Z',
      '2025-07-01 14:04': '2025-07-01T12:04:00.000Z',
      '2026-03-01t13:04z': '2026-03-01T13:04:00.000Z',
      '2026-03-01 09:34:00 -0330': '2026-03-01T13:04:00.000Z',
      '2026-03-01T14:04:00,123456789+01:00': '2026-03-01T13:04:00.123Z',
      '1772370240001': '2026-03-01T13:04:00.001Z',
    };
    for (const [typed, meant] of Object.entries(forms)) expect(read(typed), typed).to.equal(meant);
  });

  it('is refused with examples if it is incomplete or impossible', () => {
    const wrong = ['', '14', '2026-03-01', '24:00', '14:60', '14:04pm', '14:04 CET', '14:04+25'];
    for (const typed of [...wrong, '2026-02-30 14:04', '1772370240', 'yesterday'])
      expect(() => read(typed), typed).to.throw('--until must be a time such as 14:04');
  });

  it('needs an offset if daylight saving time skips or repeats it', () => {
    expect(() => read('2025-03-30 02:30')).to.throw('skips that time: add +01:00 or +02:00');
    expect(() => read('2025-10-26 02:30')).to.throw('repeats that time: add +02:00 or +01:00');
    expect(read('2025-10-26 03:30')).to.equal('2025-10-26T02:30:00.000Z');
  });

  it('is shown in UTC and in local time', () => {
    expect(describeTime(Date.parse('2026-03-01T13:04Z'))).to.equal(
      '2026-03-01T13:04:00.000Z (2026-03-01 14:04:00 +01:00)',
    );
  });
});
