/** What is run: each workload with each number of requests in flight, in one or two shapes. Pure. */

export const WORKLOAD_NAMES = ['updates', 'forced', 'causal', 'fresh', 'mix'] as const;
export type WorkloadName = (typeof WORKLOAD_NAMES)[number];

/**
 * How requests in flight are spread over sessions. `single`: one session each, which waits for its
 * answer. `pipelined`: four sessions with many requests under way, so that requests travel in groups.
 * `burst`: one session without the `pipeline` option, which does not await its calls.
 */
export const SHAPES = ['single', 'pipelined', 'burst'] as const;
export type Shape = (typeof SHAPES)[number];

/** What can be measured with and without: metrics; those, the gossip log and the page; or TLS. */
export const COMPARED = ['metrics', 'extras', 'tls'] as const;
export type Compared = (typeof COMPARED)[number];

/** Other replicated stores that can be measured beside ours. */
export const PEER_NAMES = ['redis', 'postgres', 'etcd', 'couchdb'] as const;
export type PeerName = (typeof PEER_NAMES)[number];

/** What `--beside` compares with `kv`. `merged` is hearsay with a merged table. */
export const BESIDE_NAMES = ['merged', ...PEER_NAMES] as const;
export type BesideName = (typeof BESIDE_NAMES)[number];

export const PIPELINED_SESSIONS = 4;

/** One measurement. */
export interface Run {
  readonly workload: WorkloadName;
  readonly shape: Shape;
  readonly inFlight: number;
  /** Sessions that take turns. @default as many as the shape has */
  readonly sessions?: number;
  /** Each request draws one of so many. @default 10,000 */
  readonly keys?: number;
  /** Requests are sent at a rate, whatever comes back; `inFlight` means nothing then. */
  readonly openLoop?: OpenLoop;
}

export interface OpenLoop {
  readonly perSecond: number;
  /** What is not answered by then has failed. */
  readonly timeoutMs: number;
}

export interface PlanInit {
  readonly workloads: readonly WorkloadName[];
  readonly inFlight: readonly number[];
  readonly shape: Shape | null;
}

/** The runs, in their order. Without a shape, updates run as `single` and `pipelined`, and queries as `single`. */
export function planRuns({ workloads, inFlight, shape }: PlanInit): Run[] {
  return workloads.flatMap((workload) => {
    const isUpdate = workload === 'updates' || workload === 'forced';
    const byDefault: readonly Shape[] = isUpdate ? ['single', 'pipelined'] : ['single'];
    const shapes = shape === null ? byDefault : [shape];
    return shapes.flatMap((each) =>
      inFlight.map((count) => ({ workload, shape: each, inFlight: count })),
    );
  });
}

/** With so many keys, nearly every update inserts a row. */
const NEW_KEYS = 6_000_000;

export const writesNewKeys = ({ keys }: Run): boolean => keys === NEW_KEYS;

/** The runs of `--beside` if no flag selects others. All combinations would take too long. */
export const BESIDE_RUNS: readonly Run[] = [
  ...planRuns({ workloads: ['updates'], inFlight: [1, 16, 64, 256], shape: 'single' }),
  { workload: 'updates', shape: 'single', inFlight: 64, keys: NEW_KEYS },
  { workload: 'updates', shape: 'burst', inFlight: 256 },
  ...planRuns({ workloads: ['fresh'], inFlight: [1, 64], shape: 'single' }),
  { workload: 'causal', shape: 'single', inFlight: 64 },
];

/** Cuts a whole number into `parts` that differ by one at most, the greater ones first. */
export function share(total: number, parts: number): number[] {
  const least = Math.floor(total / parts);
  const more = total % parts;
  return Array.from({ length: parts }, (_, index) => least + (index < more ? 1 : 0));
}
