/** A forced `apply` gets no value that the rule and the check have not judged (rule N16). */

import { expect } from 'chai';
import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { World } from '../world.js';

function build(
  codeDigest: string,
  line: z.ZodType<{ shop: string }>,
  guard?: 'authorize' | 'check',
): Service {
  const judge = (args: object) =>
    JSON.stringify(args).includes('office') ? refuse('not your shop') : undefined;
  const service = defineService({
    name: 'stock',
    edition: 3,
    tables: { unused: { key: { id: z.string() } } },
    ...(guard === 'authorize' && {
      authorize: (_: unknown, { args }: { args: object }) => judge(args),
    }),
    queries: {},
    updates: {
      take: {
        ordering: 'forced',
        args: z.object({ lines: z.array(line) }),
        ...(guard === 'check' && { check: (_: unknown, args: object) => judge(args) }),
        apply: (_, { lines }) => lines[0]?.shop ?? '',
      },
    },
  });
  return { ...service, codeDigest };
}

async function take(atFrontend: Service, atPrimary: Service, ...lines: object[]) {
  const world = new World({
    seed: 1,
    service: atPrimary,
    replicas: 1,
    frontends: 1,
    trace: false,
    members: 'founded',
  });
  world.frontend('fe-1').service = atFrontend;
  try {
    await world.start();
    await world.run(3000);
    const client = await world.client(['fe-1'], { user: 'ann' });
    const outcomes = [];
    for (const line of lines)
      outcomes.push(
        await world.until(
          client.update('take', { lines: [line] }).then(
            ({ result }) => result,
            ({ code }) => code as string,
          ),
        ),
      );
    return outcomes;
  } finally {
    await world.close();
  }
}

const hereAs = (site: string) =>
  z.object({ shop: z.string().transform((name) => (name === 'here' ? site : name)) });

describe("the arguments of a forced update, which the primary's schema parses differently", () => {
  for (const guard of [undefined, 'authorize', 'check'] as const) {
    it(`keep the front end's default, with ${guard ?? 'no guard'}`, async () => {
      const at = (site: string) => build(site, z.object({ shop: z.string().default(site) }), guard);
      expect(await take(at('north'), at('office'), {})).to.deep.equal(['north']);
    });

    it(`keep the conversion of an equal build at another site, with ${guard ?? 'no guard'}`, async () => {
      const at = (site: string) => build('equal', hereAs(site), guard);
      expect(await take(at('north'), at('office'), { shop: 'here' })).to.deep.equal(['north']);
    });
  }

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
    expect(await take(at('north', 'check'), at('office', 'check'), { n: 1 })).to.deep.equal([
      'VERSION',
    ]);
  });

  for (const guard of ['authorize', 'check'] as const)
    it(`are declined if another build's conversion would bypass ${guard}`, async () => {
      const at = (site: string) => build(site, hereAs(site), guard);
      expect(
        await take(at('north'), at('office'), { shop: 'here' }, { shop: 'south' }),
      ).to.deep.equal(['VERSION', 'south']);
    });
});
