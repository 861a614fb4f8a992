/** The definitions of public queries that a service refuses (rule A51). */

import { expect } from 'chai';
import { z } from 'zod';
import { defineService } from '../../src/index.js';

const args = z.object({ shop: z.string() });

const define = (query: object, more: object = {}) =>
  defineService({
    name: 'cafe',
    version: 1,
    tables: { dishes: { key: { shop: z.string(), name: z.string() } } },
    queries: { menu: { args, run: () => null, ...query } },
    updates: {},
    ...more,
  });

const scopesWith = (queries: string[]) => ({
  scopes: { shop: { by: ['shop'], tables: ['dishes'], queries, allow: () => false } },
});

describe('a public query', () => {
  it('needs exactly true', () => {
    expect(() => define({ public: 'false' })).to.throw('`public` of menu must be true or false');
    for (const query of [{ public: false }, { anonymous: true }])
      expect(define(query).operations[0]).not.to.have.property('public');
  });

  it("cannot bypass a scope's `allow`, and is never internal", () => {
    const needs = ({ shop }: { shop: string }) => [{ shop: { shop } }];
    expect(() => define({ public: true }, scopesWith(['menu']))).to.throw('no caller');
    expect(() => define({ public: true, needs }, scopesWith([]))).to.throw('no caller');
    expect(() => define({ public: true, internal: true })).to.throw('both `public` and `internal`');
  });

  it('is no update', () => {
    const updates = { add: { public: true, args, ordering: 'causal', apply() {} } };
    expect(() => define({}, { updates })).to.throw(
      '`add.public` is unknown: it belongs to a query',
    );
  });
});
