/** Programs also read the options that they pass, so a released field must not become optional or wider. */

import { expect } from 'chai';
import type { ClientOptions, ConnectOptions } from '../../src/client/api.js';
import type { Schemas, ServiceDefinition } from '../../src/engine/contract/contract.js';
import { defineService } from '../../src/engine/contract/define.js';

// The compiler checks this line.
({}) as ConnectOptions satisfies ClientOptions;

describe('the type ServiceDefinition', () => {
  it('lets a program derive one service from another', () => {
    const first: ServiceDefinition<Schemas, Schemas> = {
      name: 'notes',
      version: 1,
      schema: { causal: 'CREATE TABLE notes (id PRIMARY KEY)' },
      visibleState: ['SELECT * FROM notes ORDER BY id'],
      queries: {},
      updates: {},
    };
    const second = defineService({
      ...first,
      schema: { causal: `${first.schema.causal}; CREATE TABLE tags (id PRIMARY KEY)` },
      visibleState: [...first.visibleState, 'SELECT * FROM tags ORDER BY id'],
    });
    expect(second.visibleStatements).to.have.length(2);
  });
});
