/** The form in which runs of the Quint model are stored: each event at a replica, and what the model made of it. */

import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export const MODEL_FILE = fileURLToPath(
  new URL('../../../lab/model/lazy-replication.qnt', import.meta.url),
);
const TRACES_FILE = MODEL_FILE.replace(/[\w-]+\.qnt$/, 'traces.jsonl');

export const REPLICAS = ['rm-1', 'rm-2', 'rm-3'] as const;

/** A timestamp, as the count of each replica in `REPLICAS`. */
export type Counts = readonly number[];

export interface ModelRecord {
  readonly origin: string;
  readonly seq: number;
  readonly prev: Counts;
  /** The update's id, such as `ann:1`. */
  readonly id: string;
}

export interface Batch {
  readonly sender: string;
  readonly receiver: string;
  readonly replicaTS: Counts;
  readonly records: readonly ModelRecord[];
}

export interface Past {
  readonly prev: Counts;
  readonly alternative: Counts;
}

export type ModelEvent =
  | { readonly tag: 'Update'; readonly value: { readonly id: string; readonly past: Past } }
  | { readonly tag: 'Query'; readonly value: Past }
  | { readonly tag: 'Receive'; readonly value: Batch }
  | { readonly tag: 'Fetch'; readonly value: { readonly sender: string; readonly held: Counts } }
  | { readonly tag: 'Sync' | 'Snapshot' };

export interface Acknowledgement {
  readonly id: string;
  readonly timestamp: Counts;
}

export interface Step {
  readonly at: string;
  readonly event: ModelEvent;
  readonly replicaTS: Counts;
  readonly valueTS: Counts;
  readonly applied: readonly string[];
  /** The records that the model has not discarded, such as `rm-1:2`. */
  readonly kept: readonly string[];
  readonly batches: readonly Batch[];
  readonly acknowledgements: readonly Acknowledgement[];
  readonly answers: boolean;
}

export type Trace = readonly Step[];

/** Identifies the model, whatever its comments and layout. */
export function modelDigest(): string {
  const code = readFileSync(MODEL_FILE, 'utf8').replace(/\/\/.*|\s/g, '');
  return createHash('sha256').update(code).digest('hex');
}

/** The file's first line has the model's digest. Each further line is a step, and an empty line begins a trace. */
export function storeTraces(traces: readonly Trace[]): void {
  const texts = traces.map((steps) => steps.map((step) => JSON.stringify(step)).join('\n'));
  writeFileSync(TRACES_FILE, `${[JSON.stringify(modelDigest()), ...texts].join('\n\n')}\n`);
}

export function storedTraces(): { readonly digest: string; readonly traces: readonly Trace[] } {
  const [head = '', ...texts] = readFileSync(TRACES_FILE, 'utf8')
    .trim()
    .split(/(?:\r?\n){2}/);
  const traces = texts.map((text) => text.split('\n').map((line) => JSON.parse(line) as Step));
  return { digest: JSON.parse(head) as string, traces };
}
