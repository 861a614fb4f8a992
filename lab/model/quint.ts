/** Runs Quint on a model, and turns its output into traces. Quint is no dependency of the project. */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type ModelEvent, type ModelRecord, REPLICAS, type Step, type Trace } from './trace.js';

const QUINT = fileURLToPath(
  new URL('../../../node_modules/@informalsystems/quint/dist/src/cli.js', import.meta.url),
);

export const INSTALL_QUINT = 'npm install --no-save @informalsystems/quint@0.35.0';
export const hasQuint = (): boolean => existsSync(QUINT);

/** A run of this length usually discards records, and then repeats a discarded update. */
const STEPS = 200;

export interface Sampling {
  readonly seed: number;
  readonly runs: number;
  readonly invariant: string;
  /** Quint returns this many runs, and stops once that many have broken the invariant. @default runs */
  readonly kept?: number;
}

export interface Sample {
  readonly isViolated: boolean;
  readonly traces: readonly Trace[];
}

/** Checks an invariant in random runs of a model. */
export function breaksInvariant(
  model: string,
  { seed, runs, invariant, steps }: Sampling & { readonly steps: number },
  flags: readonly string[] = [],
): boolean {
  // Quint's other backends download programs.
  const words = [
    ...['run', model, '--backend=typescript', `--invariant=${invariant}`, `--seed=${seed}`],
    ...[`--max-samples=${runs}`, `--max-steps=${steps}`, '--verbosity=1', ...flags],
  ];
  const { status, stdout, stderr } = spawnSync(process.execPath, [QUINT, ...words], {
    encoding: 'utf8',
  });
  const isViolated = stdout.includes('[violation]');
  if (status !== 0 && !isViolated) throw new Error(`Quint failed:\n${stdout}${stderr}`);
  return isViolated;
}

/** Checks the model of lazy replication, and returns its runs. */
export function sample(model: string, { seed, runs, invariant, kept = runs }: Sampling): Sample {
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-model-'));
  try {
    const isViolated = breaksInvariant(model, { seed, runs, invariant, steps: STEPS }, [
      `--n-traces=${kept}`,
      `--out-itf=${join(folder, '{seq}.json')}`,
    ]);
    const files = readdirSync(folder).sort(
      (a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10),
    );
    return { isViolated, traces: files.map((name) => traceIn(join(folder, name))) };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** The model's variable `last`, which is empty after a step of a session. */
type Last = readonly {
  readonly event: ModelEvent;
  readonly turn: Pick<Step, 'batches' | 'acknowledgements' | 'answers'> & {
    readonly replica: Pick<Step, 'replicaTS' | 'valueTS' | 'applied'> & {
      readonly name: string;
      readonly log: readonly ModelRecord[];
    };
  };
}[];

function traceIn(file: string): Trace {
  const { states } = JSON.parse(readFileSync(file, 'utf8'), plain) as { states: { last: Last }[] };
  return states
    .flatMap(({ last }) => last)
    .map(({ event, turn: { replica, batches, acknowledgements, answers } }) => ({
      ...{ at: replica.name, event },
      ...{ replicaTS: replica.replicaTS, valueTS: replica.valueTS, applied: replica.applied },
      kept: replica.log.map(({ origin, seq }) => `${origin}:${seq}`),
      acknowledgements: acknowledgements.map(({ id, timestamp }) => ({ id, timestamp })),
      ...{ batches, answers },
    }));
}

/** Simplifies a value of Quint's Informal Trace Format. Each map in `last` is a timestamp. */
function plain(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if ('#bigint' in value) return Number(value['#bigint']);
  if ('#set' in value) return value['#set'];
  if ('#tup' in value) return value['#tup'];
  if ('#map' in value) {
    const counts = new Map(value['#map'] as [string, number][]);
    return REPLICAS.map((name) => counts.get(name));
  }
  if ('session' in value && 'n' in value) return `${String(value.session)}:${String(value.n)}`;
  return value;
}
