/** Orders the nodes of a graph, and finds its cycles, by Tarjan's algorithm. A million nodes need neither objects nor a deep stack. */

export const NO_EDGE = -1;

export interface Graph {
  readonly count: number;
  /** The most edges that a node has. */
  readonly width: number;
  /** The target of each node's edges, from `node * width` on, or NO_EDGE. */
  readonly edges: Int32Array;
}

export const graphOf = (count: number, width: number): Graph => ({
  count,
  width,
  edges: new Int32Array(count * width).fill(NO_EDGE),
});

const FINISHED = 2 ** 31 - 1;

/** Yields each group of nodes that reach each other, after all groups that it reaches. */
export function* componentsOf({ count, width, edges }: Graph): Generator<number[]> {
  /** For each node: 0 until its visit, then the lowest rank that it reaches among the open nodes. */
  const lowest = new Int32Array(count);
  /** The visited nodes without a group. A node's rank is its index here, plus 1. */
  const open: number[] = [];
  /** The rank and the next edge of each node on the search's path. */
  const [ranks, nextEdges]: [number[], number[]] = [[], []];
  const visit = (node: number): void => {
    ranks.push((lowest[node] = open.push(node)));
    nextEdges.push(0);
  };
  for (let root = 0; root < count; root++) {
    if (lowest[root] === 0) visit(root);
    while (ranks.length > 0) {
      const [rank, edge] = [ranks.at(-1) as number, nextEdges.at(-1) as number];
      const node = open[rank - 1] as number;
      if (edge < width) {
        const target = edges[node * width + edge] as number;
        const reached = lowest[target] ?? FINISHED;
        // After the target's visit, the search looks at this edge again.
        if (reached === 0) visit(target);
        else {
          lowest[node] = Math.min(lowest[node] as number, reached);
          nextEdges[nextEdges.length - 1] = edge + 1;
        }
        continue;
      }
      ranks.pop();
      nextEdges.pop();
      if (lowest[node] !== rank) continue;
      const group = open.splice(rank - 1);
      for (const member of group) lowest[member] = FINISHED;
      yield group;
    }
  }
}
