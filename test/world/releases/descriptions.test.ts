/** A front end's hello describes every operation. No service may make that hello unreadable. */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService } from '../../../src/engine/service/define.js';
import { startWorld, type World } from '../world.js';

const QUERY = { about: 'Answers', anonymous: true, args: z.object({}), run: () => 'answer' };

const names = (count: number) => Array.from({ length: count }, (_, index) => `a${index}`);
const each = <Value>(count: number, value: Value) =>
  Object.fromEntries(names(count).map((name) => [name, value]));
const withArgument = (schema: z.ZodType) => ({
  a0: { ...QUERY, args: z.object({ country: schema.optional() }) },
});

describe('a client connects to a service with', () => {
  let world: World;

  afterEach(() => world.close());

  for (const [what, queries] of Object.entries({
    'an enum of 250 values': withArgument(z.enum(names(250))),
    'a long title of an argument': withArgument(z.string().meta({ title: 'x'.repeat(2000) })),
    'a long `about`': { a0: { ...QUERY, about: 'x'.repeat(2000) } },
    'no `about`': { a0: { ...QUERY, about: undefined as never } },
    'a number for `anonymous`': { a0: { ...QUERY, anonymous: 1 as never } },
    '100 arguments': { a0: { ...QUERY, args: z.object(each(100, z.string().optional())) } },
    '1,000 operations': each(1000, QUERY),
  })) {
    it(what, async () => {
      const service = defineService({
        ...{ name: 'wide', version: 1, updates: {} },
        tables: { items: { key: { id: z.string() }, columns: { n: z.int() } } },
        queries,
      });
      world = await startWorld({ replicas: 2, frontends: 1, service });
      const client = await world.client();
      expect((await world.until(client.query('a0', {}))).value).to.equal('answer');
    });
  }
});
