/** The primary's parse of a forced call from release 0.7.0, which passes on neither claims nor a second parse (rule N16). */

import { expect } from 'chai';
import { z } from 'zod';
import type { SessionId } from '../../../src/base/ids.js';
import { UpdateBodies } from '../../../src/engine/execution/update-bodies.js';
import { defineService } from '../../../src/engine/service/define.js';
import type { Database } from '../../../src/platform/ports/database.js';
import { ZERO_STAMP } from '../../../src/timestamp/stamp.js';
import type { Arguments } from '../../../src/wire/messages.js';

const NO_DATABASE = {} as Database;

/** Returns what `apply` gets. */
function applied(shape: z.ZodRawShape, sent: Arguments, parsed: Arguments): Arguments {
  const { ownParse } = new UpdateBodies(
    defineService({
      name: 'shop',
      tables: { unused: { key: { id: z.string() } } },
      authorize: () => undefined,
      queries: {},
      updates: { take: { ordering: 'forced', args: z.object(shape), apply: () => null } },
    }),
  );
  const id = { session: 'ann' as SessionId, n: 1, stamp: ZERO_STAMP, digest: '' };
  const body = {
    ...id,
    operation: 'take',
    user: 'ann',
    args: parsed,
    trial: { sent: { args: sent } },
  };
  const own = ownParse.forTrial(body);
  if (own !== null) expect(ownParse.judge(NO_DATABASE, body, own)).to.equal(false);
  return own ?? parsed;
}

describe('a forced call from release 0.7.0', () => {
  it("keeps the front end's converted default, and gets a default that only the primary has", () => {
    const shop = z
      .string()
      .default('office')
      .transform((name) => `shop:${name}`);
    expect(applied({ shop, count: z.int().default(1) }, {}, { shop: 'shop:north' })).to.deep.equal({
      shop: 'shop:north',
      count: 1,
    });
  });

  it('is declined if the rule has judged another value', () => {
    expect(() =>
      applied({ guest: z.string().trim() }, { guest: 'Kim ' }, { guest: 'Kim ' }),
    ).to.throw('it converts guest to another value than authorize has judged');
  });
});
