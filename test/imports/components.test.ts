import { expect } from 'chai';
import * as fc from 'fast-check';
import { componentsOf, graphOf, NO_EDGE } from '../../src/imports/rows/components.js';

const WIDTH = 2;

describe('the components of a graph', () => {
  it('group the nodes that reach each other, after the nodes that they reach', async () => {
    const graphs = fc.integer({ min: 1, max: 12 }).chain((count) => {
      const length = count * WIDTH;
      const target = fc.oneof(fc.constant(NO_EDGE), fc.nat(count - 1));
      return fc.array(target, { minLength: length, maxLength: length });
    });
    await fc.assert(
      fc.property(graphs, (edges) => {
        const nodes = Array.from({ length: edges.length / WIDTH }, (_, node) => node);
        const reached = nodes.map((start) => {
          const found = new Set([start]);
          for (const node of found)
            for (const next of edges.slice(node * WIDTH, (node + 1) * WIDTH))
              if (next !== NO_EDGE) found.add(next);
          return found;
        });
        const graph = { count: nodes.length, width: WIDTH, edges: Int32Array.from(edges) };
        const groups = [...componentsOf(graph)];
        expect(groups.flat()).to.have.members(nodes);
        const groupOf = (node: number) => groups.findIndex((group) => group.includes(node));
        for (const node of nodes)
          for (const other of reached[node] ?? [])
            expect(Math.sign(groupOf(node) - groupOf(other))).to.equal(
              reached[other]?.has(node) ? 0 : 1,
            );
      }),
    );
  });

  it('need no stack for a long chain', () => {
    const graph = graphOf(100_000, 1);
    for (let node = 1; node < graph.count; node++) graph.edges[node - 1] = node;
    expect(componentsOf(graph).next().value).to.deep.equal([graph.count - 1]);
  });
});
