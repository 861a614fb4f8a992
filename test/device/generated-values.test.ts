/** A pending update shows at once, with final values wherever the device can know them (rule A43). */

import { randomUUID } from 'node:crypto';
import { expect } from 'chai';
import { nanoid } from 'nanoid';
import { z } from 'zod';
import { LocalService } from '../../src/device/local-service.js';
import { shownIn } from '../../src/device/prediction/prediction.js';
import type { ApplyContext } from '../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import type { MergedDatabase, TableDefinitions } from '../../src/engine/merged/definition.js';
import { recordWarnings, RowScene } from './scene.js';

/** One way to generate a value. */
interface Way {
  /** The schema of the argument `value`, and what the caller gives. */
  readonly schema?: z.ZodType;
  readonly given?: unknown;
  readonly lookup?: object;
  /** Returns fields of a new note. @default the argument is its id */
  readonly row?: (context: ApplyContext, value: unknown) => object | null;
}

const text = z.string();
const secret = text.default(() => randomUUID());
const keptRandom = Math.random;
const hrtime = (): bigint => process.hrtime.bigint();
const isoOf = (ms: number): string => new Date(ms).toISOString();
/** Set to the day after the simulated present. */
let deadlineMs = 0;
let count = 0;

/** The cluster keeps the keys and codes that these ways show. */
const FINAL: Record<string, Way> = {
  prefixed: { schema: text.default(() => `note-${randomUUID()}`) },
  nanoid: { schema: text.default(() => nanoid()) },
  idAsCode: { schema: text.default(() => `P-${nanoid()}`), row: (_, code) => ({ code }) },
  byDefault: { schema: secret },
  deepDefault: { schema: z.array(z.object({ id: secret })), given: [{}] },
  transform: { schema: text.transform((id) => id || randomUUID()), given: '' },
  fallback: { schema: z.uuid().catch(() => randomUUID()), given: 'wrong' },
  secretCode: { schema: secret, row: (_, code) => ({ code }) },
  besideClock: {
    schema: z.object({ id: secret, number: z.number().default(Date.now) }),
    given: {},
    row: (_, fields) => fields as object,
  },
  contextId: { row: ({ id }) => ({ id }) },
  givenId: { schema: secret, given: 'mine' },
  seededDefault: { schema: z.number().default(() => Math.random()) },
  unusedSecret: { schema: secret, row: () => ({}) },
  unusedCount: { schema: text.default(() => `${++count}`), row: () => ({}) },
  times: { row: ({ timeMs, stamp }) => ({ number: timeMs, time: stamp }) },
  otherUnits: {
    row: ({ timeMs }) => ({ number: Math.floor(timeMs / 1000) + 60, time: isoOf(timeMs) }),
  },
  nestedTime: { row: ({ timeMs }) => ({ json: [{ timeMs }] }) },
  keptClockColumn: { schema: z.number().default(Date.now), row: (_, number) => ({ number }) },
  beforeDeadline: { row: ({ timeMs }) => (timeMs > deadlineMs ? null : {}) },
  lateFlag: { row: ({ timeMs }) => ({ flag: timeMs > deadlineMs }) },
  randomKey: { row: ({ random }) => ({ id: `${random()}` }) },
  randomCode: { row: () => ({ code: `${Math.random()}` }) },
  keptRandomCode: { row: () => ({ code: `${keptRandom()}` }) },
  nestedCode: { row: ({ random }) => ({ json: [{ code: random() }] }) },
  columnDefault: { row: () => ({ code: undefined }) },
  coin: { row: ({ random }) => ({ flag: random() < 0.5 }) },
  rareKey: { row: ({ random }) => ({ id: Math.floor(random() * 1e6) === 37 ? 'rare' : '' }) },
  rareCode: { row: () => ({ code: Math.random() < 1e-6 ? 'rare' : '' }) },
  mathCoin: { row: () => ({ flag: Math.random() < 0.5 }) },
  randomBesideDefault: { schema: secret, row: ({ random }, id) => ({ id, code: `${random()}` }) },
};

/** These ways show with the time of the call. */
const PROVISIONAL: Record<string, Way> = {
  keptClockDefault: { schema: z.number().default(Date.now) },
  clockDefault: { schema: z.number().default(() => Date.now()) },
  timeKey: { row: ({ timeMs }) => ({ id: `${timeMs}` }) },
  yearKey: { row: () => ({ id: `${new Date().getUTCFullYear()}` }) },
  stampKey: { row: ({ stamp }) => ({ id: stamp }) },
  dayKeyBeforeDeadline: {
    row: ({ timeMs }) => (timeMs > deadlineMs ? null : { id: isoOf(timeMs).slice(0, 10) }),
  },
  dayKeyInSeason: {
    row: ({ timeMs }) =>
      Math.abs(timeMs - deadlineMs) > 5 * 86_400_000 ? null : { id: isoOf(timeMs).slice(0, 10) },
  },
  monthKeyInSeason: {
    row: ({ timeMs }) =>
      Math.abs(timeMs - deadlineMs) > 60 * 86_400_000 ? null : { id: isoOf(timeMs).slice(0, 7) },
  },
  timeCode: { row: ({ timeMs }) => ({ code: timeMs.toString(36) }) },
  timeNumber: { row: ({ timeMs }) => ({ number: timeMs % 10_000 }) },
  stampCode: { row: ({ stamp }) => ({ code: stamp.slice(-6) }) },
};

const HIDDEN: Record<string, Way> = {
  counted: { schema: text.default(() => `note-${++count}`) },
  perhapsSigned: { schema: text.default(() => nanoid(24)) },
  countBesideId: {
    schema: z.object({
      id: text.default(() => nanoid()),
      code: text.default(() => `${++count}`.padStart(21, '0')),
    }),
    given: {},
    row: (_, fields) => fields as object,
  },
  keptRandomDefault: { schema: z.number().default(keptRandom) },
  prefault: { schema: z.object({ id: secret }).prefault({}) },
  timeAndId: { schema: text.default(() => `${Date.now()}-${nanoid()}`) },
  countedCode: { schema: text.default(() => `${++count + 1e6}`), row: (_, code) => ({ code }) },
  pairedCode: {
    schema: z
      .object({ id: text.optional(), code: text.optional() })
      .transform((given) =>
        given.id === undefined ? { id: randomUUID(), code: `code-${++count}` } : given,
      ),
    given: {},
    row: (_, fields) => fields as object,
  },
  lookedUp: {
    lookup: {
      found: z.object({ value: text.default('') }),
      look: async () => ({ value: 'found' }),
    },
  },
};

const WAYS = Object.entries({ ...FINAL, ...PROVISIONAL, ...HIDDEN });

const updateOf = (way: string, { schema, lookup, row }: Way) => ({
  about: 'Adds a note',
  ordering: 'causal',
  args: z.object(schema ? { value: schema } : {}),
  ...(lookup && { lookup }),
  apply(
    db: MergedDatabase<TableDefinitions>,
    { value }: { value: unknown },
    context: ApplyContext,
  ) {
    const fields = row ? row(context, value) : { id: JSON.stringify(value) };
    db.put('marks', { ws: 'w', way });
    if (fields !== null) db.put('notes', { ws: 'w', way, id: '', code: '', ...fields });
    const day = { ws: 'w', day: isoOf(context.timeMs).slice(0, 10) };
    db.ensure('days', day);
    db.add('days', day, { notes: 1 } as never);
  },
});

const serviceOf = (ways: [string, Way][]): Service =>
  defineService({
    name: 'notes',
    version: 1,
    edition: 3,
    tables: {
      notes: {
        key: { ws: text, way: text, id: text },
        columns: {
          code: text.default(() => `${Math.random()}`),
          time: text.default(''),
          number: z.number().default(0),
          flag: z.boolean().default(false),
          json: z.array(z.unknown()).default([]),
        },
      },
      marks: { key: { ws: text, way: text } },
      days: { key: { ws: text, day: text }, counters: ['notes'] },
    },
    scopes: {
      workspace: {
        by: ['ws'],
        tables: ['notes', 'marks', 'days'],
        queries: ['list'],
        allow: () => true,
      },
    },
    queries: {
      list: {
        about: 'The notes',
        args: z.object({ ws: text }),
        run: (db, { ws }) =>
          db.all<{ way: string }>(
            'SELECT way, id, code, flag FROM marks LEFT JOIN notes USING (ws, way) WHERE ws = ? ORDER BY way',
            [ws],
          ),
      },
    },
    updates: Object.fromEntries(ways.map(([name, way]) => [name, updateOf(name, way)])) as {},
  });
const service = serviceOf(WAYS);

describe('an update that generates values', () => {
  const warnings = recordWarnings();
  it('shows at once, and the cluster keeps its random ids and generates the other values', () =>
    RowScene.playIn({ service }, async (rows) => {
      const { tab, store, watch } = await rows.open({ service });
      const shown = watch('list');
      deadlineMs = Number((await rows.answered(shown)).answeredAtMs) + 86_400_000;
      tab.goOffline();
      for (const [name, { given }] of WAYS) await store.update(name, { value: given });
      const notesAt = (at: number) => (shown.at(at)?.value ?? []) as { way: string }[];
      expect(notesAt(-1).map(({ way }) => way)).to.deep.equal(
        Object.keys({ ...FINAL, ...PROVISIONAL }).sort(),
      );
      const final = notesAt(-1).filter(({ way }) => way in FINAL);
      const queued = (way: string) =>
        store.status.get().pending.find(({ operation }) => operation === way)?.args['value'];
      expect(queued('besideClock'), 'the front end reads the clock').to.have.keys('id');
      tab.goOnline();
      await rows.drained(store);
      await rows.agrees(shown, 'list');
      expect(notesAt(-1)).to.have.length(WAYS.length);
      expect(notesAt(-1)).to.include.deep.members(final);
    }));

  for (const site of ['berlin-', 'unknown-', '']) {
    it(`gets the front end's setting berlin- if the page has "${site}"`, () => {
      const at = (setting: string): Service =>
        serviceOf([['add', { schema: text.default(() => `${setting}${nanoid()}`) }]]);
      return RowScene.playIn({ service: at('berlin-') }, async (rows) => {
        const { tab, store, watch } = await rows.open({ service: at(site) });
        const shown = watch('list');
        await rows.answered(shown);
        tab.goOffline();
        await store.update('add', {});
        expect(shown.at(-1)?.value).to.have.length(site === 'berlin-' ? 1 : 0);
        tab.goOnline();
        await rows.drained(store);
        await rows.agrees(shown, 'list');
        expect(shown.at(-1)?.value).to.have.nested.property('[0].id').that.includes('berlin-');
        const hidden = warnings.filter((each) => /only once it is done.*edition 3/.test(each));
        expect(hidden).to.have.length(site === 'berlin-' ? 0 : 1);
      });
    });
  }

  it('shows without the counts whose key a front end has yet to generate', () => {
    const add = {
      ...updateOf('add', { schema: text.default(() => `${++count}`) }),
      apply(db: MergedDatabase<TableDefinitions>, { value: day }: { value: string }) {
        db.put('marks', { ws: 'w', way: 'add' });
        db.ensure('days', { ws: 'w', day });
        db.add('days', { ws: 'w', day }, { notes: 1 } as never);
      },
    };
    const definition = { ...service.scopes?.definition, updates: { add } };
    const local = new LocalService(defineService(definition as never));
    const update = { id: 'tab:1', operation: 'add', args: {}, timeMs: 0 };
    expect(shownIn(local.predict(update, 'ann')).map(({ table }) => table)).to.deep.equal([
      'marks',
    ]);
  });

  it('is not predicted if its key has the time of a clock that the device cannot move', () => {
    // This clock stays real, as a `Date.now` does that a page has kept since its import.
    const [startMs, startTicks] = [Date.now(), hrtime()];
    const keptNow = () => startMs + Number((hrtime() - startTicks) / 1_000_000n);
    const isPredicted = (keyOf: (givenMs: number) => string, givenMs = 0) => {
      const way: Way = { schema: z.number(), row: (_, ms) => ({ id: keyOf(ms as number) }) };
      const local = new LocalService(serviceOf([['add', way]]));
      const update = { id: 'tab:1', operation: 'add', args: { value: givenMs }, timeMs: startMs };
      return local.predict(update, 'ann').writes.length > 0;
    };
    expect(isPredicted(() => `note-${Math.floor(keptNow() / 1000)}`)).to.equal(false);
    expect(isPredicted(() => (keptNow() - (keptNow() % 36)).toString(36))).to.equal(false);
    expect(isPredicted(() => isoOf(keptNow()).slice(0, 19))).to.equal(false);
    expect(isPredicted(isoOf, keptNow()), 'the page has passed the time').to.equal(true);
    expect(
      isPredicted(() => isoOf(Date.now())),
      'the write time',
    ).to.equal(true);
    expect(
      isPredicted(() => `${++count}`),
      'a key that each run draws anew',
    ).to.equal(false);
  });
});
