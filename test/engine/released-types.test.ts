/** Programs also read the options that they pass, so a released field must not become optional or wider. */

import { expect } from 'chai';
import { z } from 'zod';
import type { ClientOptions, ConnectOptions } from '../../src/client/api.js';
import {
  type ApplyContext,
  type CausalUpdate,
  defineUpdate,
  type ForcedUpdate,
  type Schemas,
  type ServiceDefinition,
} from '../../src/engine/contract/contract.js';
import { defineService, type TypedService } from '../../src/engine/service/define.js';

// The compiler checks these lines.
({}) as ConnectOptions satisfies ClientOptions;
({}) as ApplyContext satisfies Parameters<CausalUpdate['apply']>[2];
({}) as ApplyContext satisfies Parameters<ForcedUpdate['apply']>[2];
defineUpdate({
  about: '',
  ordering: 'forced',
  args: z.object({}),
  apply: (_db, _args, { writeTimeMs }) => writeTimeMs satisfies number,
}).apply({} as never, {}, {} as ApplyContext);

type Calls<Typed> = Typed extends TypedService<infer Found> ? Found : never;

describe('a call of defineService', () => {
  const empty = { tables: { notes: { key: { id: z.string() } } }, queries: {}, updates: {} };

  it('may omit version 1, and still infers its operations', () => {
    const service = defineService({
      ...empty,
      name: 'notes',
      queries: { size: { args: z.object({ id: z.string() }), run: (_, { id }) => id.length } },
    });
    ({}) as Calls<typeof service>['queries']['size'] satisfies { value: number };
    expect(service.version).to.equal(1);
  });

  it('accepts a generic name', () => {
    const named = <Name extends string>(name: Name): [Name, number] => [
      name,
      defineService({ ...empty, name, version: 2 }).version,
    ];
    expect(named('notes')).to.deep.equal(['notes', 2]);
  });
});

describe('the type ServiceDefinition', () => {
  it('lets a program derive one service from another', () => {
    const first: ServiceDefinition<Schemas, Schemas> = {
      name: 'notes',
      version: 1,
      schema: { causal: 'CREATE TABLE notes (id PRIMARY KEY) WITHOUT ROWID' },
      visibleState: ['SELECT * FROM notes ORDER BY id'],
      queries: {},
      updates: {},
    };
    const second = defineService({
      ...first,
      schema: {
        causal: `${first.schema.causal}; CREATE TABLE tags (id PRIMARY KEY) WITHOUT ROWID`,
      },
      visibleState: [...first.visibleState, 'SELECT * FROM tags ORDER BY id'],
    });
    expect(second.visibleStatements).to.have.length(2);
  });
});
