/** Each global is pure, follows from the update, or is found by the kit (rule A24). */

/* oxlint-disable typescript/unbound-method -- the samples keep functions, as packages do */

import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { GLOBALS } from '../../../src/engine/environment/globals.js';
import { globalAt } from '../../../src/engine/environment/replace-global.js';
import { atPresent, atTime } from '../../../src/engine/environment/update-time.js';
import { checkConvergence } from '../../../src/testing.js';
import { sampleService } from './sample-service.js';

const TIME_MS = Date.UTC(2001, 1, 3, 11);
const CLASSIFIED: readonly string[] = Object.values(GLOBALS).flat();

const node = (...words: string[]): string =>
  execFileSync(process.execPath, words, { encoding: 'utf8' });

const reportOn = (value: () => unknown): Promise<string> =>
  checkConvergence(sampleService('apply', value), {
    ...{ histories: 3, updates: 2, orders: 1 },
    makeUpdate: () => ({ operation: 'note', args: {} }),
  }).then(
    () => 'nothing found',
    (error: Error) => error.message,
  );

describe('the table of globals', () => {
  it(`classifies every global of Node.js ${process.versions.node}`, () => {
    const script = fileURLToPath(new URL('globals-process.js', import.meta.url));
    const paths = JSON.parse(node(script)) as string[];
    expect(paths).to.include.members(['fetch', 'Math.random', 'String.prototype.localeCompare']);
    expect(paths.filter((path) => !CLASSIFIED.includes(path))).to.deep.equal([]);
  });

  it('gives each path one kind', () => {
    expect(CLASSIFIED.filter((path, at) => CLASSIFIED.indexOf(path) !== at)).to.deep.equal([]);
  });
});

describe('a function that code has kept from its import', () => {
  const { random } = Math;
  const { now } = Date;

  it('shows the time of the update', () => {
    const year = new Intl.DateTimeFormat('en', { year: 'numeric', timeZone: 'UTC' });
    const { format } = year;
    const read = () => [now(), format(), year.formatToParts()[0]?.value];
    expect(atTime(TIME_MS, '', read)).to.deep.equal([TIME_MS, '2001', '2001']);
    expect(read()).not.to.include.members([TIME_MS]).and.not.to.include('2001');
  });

  it('draws numbers that follow from the update, and shifts no number of a released log', () => {
    const draw = () => [Math.random(), random(), random(), Math.random()];
    // Stored logs replay with these values, so no release may change them.
    expect(atTime(0, 'a:1', draw)).to.deep.equal([
      0.5168912566045696, 0.37353624509679584, 0.7919852073382767, 0.4567753721241732,
    ]);
    expect(random()).not.to.equal(random());
  });

  it('stays real while a schema is tried, so that its value counts as generated', () => {
    expect(atPresent('', random)).not.to.equal(atPresent('', random));
  });

  it('shows the time of the update in Temporal.Now', function () {
    const flags = globalAt('Temporal') === undefined ? ['--harmony-temporal'] : [];
    const from = (file: string) => new URL(`../../../src/engine/${file}.js`, import.meta.url).href;
    const output = node(
      ...[...flags, '--input-type=module', '--eval'],
      `import { prepareGlobals } from '${from('environment/prepare-globals')}';
       import { atTime } from '${from('environment/update-time')}';
       if (globalThis.Temporal === undefined) process.exit();
       prepareGlobals();
       const { instant, plainDateISO, plainDateTimeISO, plainTimeISO, zonedDateTimeISO } = Temporal.Now;
       const zoned = [plainDateISO, plainDateTimeISO, plainTimeISO, zonedDateTimeISO];
       const read = () => [instant(), ...zoned.map((now) => now('Asia/Tokyo'))].join(' ');
       console.log(atTime(${TIME_MS}, '', read), instant().epochMilliseconds > ${TIME_MS});`,
    );
    if (output === '') this.skip();
    expect(output).to.equal(
      '2001-02-03T11:00:00Z 2001-02-03 2001-02-03T20:00:00 20:00:00 2001-02-03T20:00:00+09:00[Asia/Tokyo] true\n',
    );
  });
});

describe('checkConvergence, on the globals that differ between machines', () => {
  const { format: formatNumber } = new Intl.NumberFormat();
  const [collator, localDate] = [new Intl.Collator(), new Intl.DateTimeFormat('en-US')];
  const cached = new WeakRef(collator);
  const [LOCALE, MACHINE, CLOCK, ZONE] = [
    'in the locale',
    'on a machine with other values',
    'at a later time',
    'in the time zone',
  ];
  const faults: (readonly [value: () => unknown, words: string])[] = [
    [() => (5).toLocaleString(), LOCALE],
    [() => [5000n].toLocaleString(), LOCALE],
    [() => 'title'.toLocaleUpperCase(), LOCALE],
    [() => 'aa'.localeCompare('b'), LOCALE],
    [() => new Date(TIME_MS).toLocaleDateString(undefined, { timeZone: 'UTC' }), LOCALE],
    [() => formatNumber(1234.5), LOCALE],
    [() => ['b', 'aa'].sort(collator.compare), LOCALE],
    [() => new Intl.ListFormat().format(['a', 'b']), LOCALE],
    [() => localDate.format(TIME_MS), ZONE],
    [() => Intl.DateTimeFormat('en').resolvedOptions().timeZone, ZONE],
    [() => Date.parse('2001-02-03T11:00'), ZONE],
    [() => performance.timeOrigin, CLOCK],
    [() => new Event('').timeStamp > 1e9, CLOCK],
    [() => process.env['TAX_RATE'] ?? 19, MACHINE],
    [() => ({ ...process.env })['PATH'], MACHINE],
    [() => process.pid, MACHINE],
    [() => process.cwd(), MACHINE],
    [() => process.versions.node, MACHINE],
    [() => process.hrtime.bigint() === 0n || process.uptime() > 1e9, MACHINE],
    [() => cached.deref() === undefined, MACHINE],
    [() => crypto.getRandomValues(new Uint32Array(2)), 'is not deterministic'],
  ];
  if ('navigator' in globalThis) faults.push([() => globalAt('navigator.language'), MACHINE]);
  for (const [value, words] of faults) {
    it(`finds ${String(value).slice('() => '.length)}`, async () => {
      expect(await reportOn(value)).to.contain(words);
    });
  }

  it('accepts a given locale and zone, kept functions, and readings that reach no table', async () => {
    const options = { timeZone: 'UTC', dateStyle: 'short' } as Intl.DateTimeFormatOptions;
    const date = new Intl.DateTimeFormat('en-US', options);
    delete options.timeZone;
    const [{ random }, { now }] = [Math, Date];
    const readings: unknown[] = [];
    const value = () => {
      readings.push(performance.now(), process.env['DEBUG'], process.memoryUsage().rss);
      readings.push(
        process.hrtime(process.hrtime()),
        crypto.randomUUID(),
        process.stdout.write(''),
      );
      const texts = [(1234.5).toLocaleString('en-US'), 'aa'.localeCompare('b', 'en')];
      return [date.format(TIME_MS), date.format(), texts, random(), now()];
    };
    expect(await reportOn(value)).to.equal('nothing found');
  });

  it('leaves the globals as they were', async () => {
    const state = () => [
      ...[...GLOBALS.locale, ...GLOBALS.collector, 'performance.now', 'process'].map(globalAt),
      ...[performance.timeOrigin, Error.stackTraceLimit, formatNumber(1234.5)],
    ];
    const before = state();
    await reportOn(() => process.pid);
    expect(state()).to.have.ordered.members(before);
  });

  it('leaves formatters as a program knows them', () => {
    class Money extends Intl.NumberFormat {}
    const money = new Money('en-US');
    expect(money).to.be.instanceOf(Money).and.instanceOf(Intl.NumberFormat);
    expect([money.format(1234.5), money.format === money.format]).to.deep.equal(['1,234.5', true]);
    expect(collator.constructor).to.equal(Intl.Collator);
  });
});
