/** A forced `apply` gets its own build's parse, and no value that its rule and its check have not judged (rule N16). */

import { expect } from 'chai';
import { z } from 'zod';
import type { WorldInit } from '../../../lab/sim/world.js';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { World } from '../world.js';

const GUARDS = [undefined, 'authorize', 'check'] as const;
type Site = 'fe-1' | 'br-1';
type Guard = (typeof GUARDS)[number];

interface Code {
  /** Returns the result of `apply`. @default the line's shop */
  readonly resultOf?: (line: Record<string, never>) => string | number;
  /** @default all but the office */
  readonly allows?: (result: string | number) => boolean;
}

function build(
  codeDigest: string,
  line: z.ZodType,
  guard?: Guard,
  {
    resultOf = ({ shop }) => shop ?? '',
    allows = (shop) => !String(shop).includes('office'),
  }: Code = {},
): Service {
  const resultIn = (args: object) =>
    resultOf((args as { lines: [Record<string, never>] }).lines[0]);
  const judge = (db: { get(sql: string): unknown }, args: object) =>
    'lines' in args &&
    (!allows(resultIn(args)) || db.get(`SELECT 1 FROM barred WHERE id = '${resultIn(args)}'`))
      ? refuse('not allowed')
      : undefined;
  const service = defineService({
    name: 'stock',
    tables: { barred: { key: { id: z.string() } } },
    ...(guard === 'authorize' && {
      authorize: (db: never, { args }: { args: object }) => judge(db, args),
    }),
    queries: {},
    updates: {
      bar: {
        ordering: 'causal',
        args: z.object({ id: z.string() }),
        apply: (db, row) => db.put('barred', row),
      },
      take: {
        ordering: 'forced',
        args: z.object({ lines: z.array(line) }),
        ...(guard === 'check' && { check: judge }),
        apply: (_, args) => resultIn(args),
      },
    },
  });
  return { ...service, codeDigest };
}

const outcomeOf = (world: World, call: Promise<{ result: unknown }>) =>
  world.until(
    call.then(
      ({ result }) => result,
      ({ code }) => code as string,
    ),
  );

/** A separate front end has its checks run at the primary. A branch checks with its own build. */
async function inWorld<Result>(
  site: Site,
  [atFrontend, atPrimary]: readonly [Service, Service],
  use: (world: World) => Promise<Result>,
  tuning: WorldInit['tuning'] = {},
): Promise<Result> {
  const size = site === 'fe-1' ? { frontends: 1 } : { frontends: 0, branches: 1, serves: true };
  const world = new World({
    seed: 1,
    service: atPrimary,
    replicas: 1,
    trace: false,
    tuning,
    ...size,
  });
  try {
    await world.start();
    for (const host of [...world.frontends, ...world.branches]) {
      await world.until(host.shutDown());
      host.service = atFrontend;
      await world.until(host.start());
    }
    await world.run(3000);
    return await use(world);
  } finally {
    await world.close();
  }
}

const takeAt = (site: Site, atFrontend: Service, atPrimary: Service, ...lines: object[]) =>
  inWorld(site, [atFrontend, atPrimary], async (world) => {
    const client = await world.client([site], { user: 'ann' });
    const outcomes = [];
    for (const line of lines)
      outcomes.push(await outcomeOf(world, client.update('take', { lines: [line] })));
    return outcomes;
  });

const take = takeAt.bind(null, 'fe-1');

const hereAs = (site: string) =>
  z.object({ shop: z.string().transform((name) => (name === 'here' ? site : name)) });

const refusalBy = (guard: Guard): string => (guard === 'check' ? 'REFUSED' : 'UNAUTHORIZED');

describe("the arguments of a forced update, which the primary's schema parses differently", () => {
  for (const guard of GUARDS) {
    it(`keep the front end's default, with ${guard ?? 'no guard'}`, async () => {
      const at = (site: string) => build(site, z.object({ shop: z.string().default(site) }), guard);
      expect(await take(at('north'), at('office'), {})).to.deep.equal(['north']);
    });

    it(`keep the conversion of an equal build at another site, with ${guard ?? 'no guard'}`, async () => {
      const at = (site: string) => build('equal', hereAs(site), guard);
      expect(await take(at('north'), at('office'), { shop: 'here' })).to.deep.equal(['north']);
    });
  }

  const prefixed = (name: string): string => `shop:${name}`;
  for (const [where, shopOf] of [
    ['before', (site: string) => z.string().default(site).transform(prefixed)],
    ['after', (site: string) => z.string().transform(prefixed).default(prefixed(site))],
  ] as const)
    it(`keep a default of the front end's site that stands ${where} an unchanged conversion`, async () => {
      const at = (site: string) => build(site, z.object({ shop: shopOf(site) }), 'authorize');
      expect(await take(at('north'), at('office'), {})).to.deep.equal(['shop:north']);
    });

  it("keep the front end's default beside a new argument that a strict primary lacks", async () => {
    const shop = (site: string) => ({ shop: z.string().default(site) });
    const later = build(
      'north',
      z.strictObject({ ...shop('north'), note: z.string().default('') }),
      'check',
    );
    expect(
      await takeAt('br-1', later, build('office', z.strictObject(shop('office')), 'check'), {}),
    ).to.deep.equal(['north']);
  });

  it('take a computed field for a conversion, and not for a default', async () => {
    const at = (site: string, guard?: 'check') =>
      build(
        site,
        z
          .object({ n: z.int(), shop: z.string().optional() })
          .transform(({ n }) => ({ n, shop: site + n })),
        guard,
      );
    expect(await take(at('north'), at('south'), { n: 1 })).to.deep.equal(['south1']);
    expect(
      await takeAt('br-1', at('north', 'check'), at('office', 'check'), { n: 1 }),
    ).to.deep.equal(['VERSION']);
  });

  const toCents = (euros: number): number => euros * 100;
  const allows = (cents: string | number): boolean => Number(cents) <= 5000;
  const inEuros = (guard: Guard, fee: z.ZodType = z.number().default(5)) =>
    build('euros', z.object({ fee }), guard, {
      resultOf: (line) => toCents(line['fee'] ?? 5),
      allows,
    });
  const inCents = (guard: Guard, fee: z.ZodType = z.number().default(5).transform(toCents)) =>
    build('cents', z.object({ fee }), guard, { resultOf: (line) => line['fee'] ?? 0, allows });

  for (const site of ['fe-1', 'br-1'] as const) {
    for (const guard of GUARDS)
      it(`are converted once after a conversion has moved, at ${site} with ${guard ?? 'no guard'}`, async () => {
        const builds = [inEuros(guard), inCents(guard)] as const;
        for (const [one, other] of [builds, [builds[1], builds[0]]])
          expect(await takeAt(site, one, other, {}, { fee: 7 }, { fee: 51 })).to.deep.equal([
            500,
            700,
            guard ? refusalBy(guard) : 5100,
          ]);
      });

    for (const guard of ['authorize', 'check'] as const) {
      it(`are trimmed as the primary's build wants, at ${site} with ${guard}`, async () => {
        const as = (name: string, shop: z.ZodType) => build(name, z.object({ shop }), guard);
        const [plain, trimming] = [as('plain', z.string()), as('trimming', z.string().trim())];
        expect(await takeAt(site, plain, trimming, { shop: 'north ' })).to.deep.equal(['north']);
        expect(await takeAt(site, trimming, plain, { shop: 'north ' })).to.deep.equal(['north ']);
      });

      it(`cannot bypass ${guard} by another build's conversion, at ${site}`, async () => {
        const at = (name: string) => build(name, hereAs(name), guard);
        expect(
          await takeAt(site, at('north'), at('office'), { shop: 'here' }, { shop: 'south' }),
        ).to.deep.equal([site === 'br-1' ? 'VERSION' : refusalBy(guard), 'south']);
      });
    }
  }

  for (const [what, euros, cents] of [
    ['follows the conversion', undefined, z.number().transform(toCents).default(500)],
    ['is parsed like a given value', undefined, z.number().transform(toCents).prefault(5)],
    ['has moved out of apply too', z.number().optional(), undefined],
    ['would exceed the earlier bound', z.number().max(99).default(5), undefined],
  ] as const)
    it(`are converted once if the default ${what}`, async () => {
      const builds = [inEuros('check', euros), inCents('check', cents)] as const;
      for (const [one, other] of [builds, [builds[1], builds[0]]])
        for (const site of ['fe-1', 'br-1'] as const)
          expect(await takeAt(site, one, other, {})).to.deep.equal([500]);
    });

  it('are judged at the primary after every write that the first check could see', async () => {
    const as = (name: string, shop: z.ZodType) => build(name, z.object({ shop }), 'authorize');
    const builds = [as('plain', z.string()), as('trimming', z.string().trim())] as const;
    const outcome = await inWorld(
      'br-1',
      builds,
      async (world) => {
        const admin = await world.client(['br-1'], { user: 'admin' });
        const ann = await world.client(['br-1'], { user: 'ann' });
        await world.until(admin.update('bar', { id: 'north' }));
        expect(world.replica('rm-1').database?.all('SELECT id FROM barred')).to.deep.equal([]);
        return outcomeOf(world, ann.update('take', { lines: [{ shop: 'north ' }] }));
      },
      { gossip: 'off' },
    );
    expect(outcome).to.equal('VERSION');
  });
});
