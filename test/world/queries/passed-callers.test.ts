/** Rule A23: no user gets another's rows, however the service passes the caller to its query. */

import { AsyncLocalStorage } from 'node:async_hooks';
import { expect } from 'chai';
import * as fc from 'fast-check';
import { z } from 'zod';
import { refuse } from '../../../src/base/refusal.js';
import { checkedService } from '../../../src/engine/service/own-release.js';
import { defineQuery } from '../../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { startWorld } from '../world.js';

const USERS = ['ann', 'bob', 'cy', 'dee'];
const FOLDERS = ['a', 'b', 'c'];

class Viewer {
  readonly #name: string;
  constructor(name: string) {
    this.#name = name;
  }
  toString(): string {
    return this.#name;
  }
}

let caller = '';
const context = new AsyncLocalStorage<string>();
const byArguments = new WeakMap<object, string>();

/** Each way is one query, which finds its caller like this. */
const WAYS = {
  variable: () => caller,
  asyncContext: () => context.getStore(),
  weakMap: (args: object) => byArguments.get(args),
  hiddenField: (args: object): unknown => Reflect.get(args, 'hidden'),
  privateField: (args: object): unknown => Reflect.get(args, 'viewer'),
};

function pass(user: string, args: object = {}): true {
  caller = user;
  context.enterWith(user);
  byArguments.set(args, user);
  Object.defineProperty(args, 'hidden', { value: user });
  Object.assign(args, { viewer: new Viewer(user) });
  return true;
}

const mail = (seeingCaller: object): Service =>
  defineService({
    ...{ name: 'mail', version: 1, ...seeingCaller },
    tables: {
      mail: { key: { folder: z.string(), n: z.int() } },
      rights: { key: { user: z.string(), folder: z.string() } },
    },
    queries: Object.fromEntries(
      Object.entries(WAYS).map(([way, callerIn]) => [
        way,
        defineQuery({
          about: 'The folder of each mail that the caller may read',
          args: z.object({}),
          run: (db, args) =>
            db
              .all<{ folder: string }>(
                'SELECT folder FROM rights JOIN mail USING (folder) WHERE user = ? ORDER BY n, folder',
                [String(callerIn(args))],
              )
              .map(({ folder }) => folder),
        }),
      ]),
    ),
    updates: {
      grant: {
        ...{ about: 'Grants a right', ordering: 'causal' as const },
        args: z.object({ user: z.string(), folder: z.string() }),
        apply: (db, right) => db.put('rights', right),
      },
      send: {
        ...{ about: 'Sends a mail to each folder', ordering: 'causal' as const },
        args: z.object({ n: z.int() }),
        apply(db, { n }) {
          for (const folder of FOLDERS) db.put('mail', { folder, n });
        },
      },
    },
  });

const ruled = mail({
  authorize: (_: unknown, { kind, user, args }: { kind: string; user: string; args: object }) =>
    kind === 'update' || pass(user, args) ? undefined : refuse('no'),
});
const plain = mail({});
const wrapped: Service = {
  ...plain,
  query: (...call) => pass(call[3], call[2]) && plain.query(...call),
};

const WITHOUT_ARGUMENTS = ['variable', 'asyncContext'];
const SERVICES: [string, Service, string[]][] = [
  ['authorize', ruled, Object.keys(WAYS)],
  [
    'the schema of users',
    mail({ user: z.string().refine((user) => pass(user)) }),
    WITHOUT_ARGUMENTS,
  ],
  [
    'the schema of claims',
    mail({ claims: z.object({ name: z.string().refine((name) => pass(name)) }) }),
    WITHOUT_ARGUMENTS,
  ],
  ['a wrapper', checkedService(wrapped), Object.keys(WAYS)],
];

/** No two users have the same rights. */
const RIGHTS = fc.uniqueArray(fc.subarray(FOLDERS), {
  minLength: USERS.length,
  maxLength: USERS.length,
  selector: String,
});

describe('watchers with different rights get no foreign row', () => {
  after(() => context.disable());

  for (const [title, service, ways] of SERVICES) {
    it(`if ${title} passes the caller on`, async () => {
      const property = fc.property(
        RIGHTS,
        fc.integer({ min: 1, max: 3 }),
        async (rights, mails) => {
          const world = await startWorld({ service, frontends: 1 });
          const connect = (user: string) => {
            world.tokens.set(user, { user, claims: { name: user } });
            return world.newClient(['fe-1'], { user }, user).client;
          };
          try {
            const writer = connect('writer');
            const screens = [];
            for (const [at, user] of USERS.entries()) {
              const [client, own] = [connect(user), rights[at] ?? []];
              for (const folder of own) await world.until(writer.update('grant', { user, folder }));
              for (const way of ways) {
                const seen: string[][] = [];
                screens.push({ way, own, seen });
                void (async () => {
                  for await (const { value } of client.watchQuery(way))
                    seen.push(value as string[]);
                })();
              }
            }
            await world.run(500);
            for (let n = 0; n < mails; n++) {
              await world.until(writer.update('send', { n }));
              await world.run(500);
            }
            const leaking = screens.filter(({ own, seen }) =>
              seen.flat().some((folder) => !own.includes(folder)),
            );
            expect([...new Set(leaking.map(({ way }) => way))].join()).to.equal('');
            for (const { own, seen } of screens)
              expect(seen.at(-1)).to.have.length(mails * own.length);
          } finally {
            await world.close();
          }
        },
      );
      await fc.assert(property, { numRuns: 4, endOnFailure: true });
    });
  }
});
