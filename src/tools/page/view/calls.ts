/** Sends the calls of the page's form to the chosen site. */

import { type Client, HearsayError } from '../../../browser.js';
import type { Arguments, Consistency, OperationDescription } from '../../../wire/messages.js';
import type { Cluster } from './cluster.js';

export interface Call {
  /** A branch, or empty for the page's own front end. */
  readonly site: string;
  readonly operation: OperationDescription;
  readonly args: Arguments;
  readonly consistency: Consistency;
  /** Present once the user has allowed a query more time. */
  readonly timeoutMs?: number;
}

/** An update without a result has neither value nor error. */
export interface Outcome {
  readonly value?: unknown;
  readonly error?: HearsayError;
  readonly note: string;
}

export interface Result extends Outcome {
  readonly id: number;
  readonly call: Call;
  readonly user: string;
  readonly asked: string;
  /** Replaces a value that needs the wide panel. */
  readonly summary: string | null;
}

async function clientAt(cluster: Cluster, site: string): Promise<Client> {
  if (cluster.disturbed?.held[site] !== undefined)
    throw new HearsayError('UNAVAILABLE', `${site} is closed: open it first`, { definite: true });
  const client = site === '' ? cluster.client : await cluster.clientAt(site);
  if (client === null)
    throw new HearsayError('UNAVAILABLE', 'the page has no connection to a front end yet');
  return client;
}

export function failureOf(error: unknown): Outcome {
  if (!(error instanceof HearsayError)) throw error;
  return { error, note: error.definite ? error.code : `${error.code}: outcome unknown` };
}

export async function outcomeOf(
  cluster: Cluster,
  { site, operation, args, ...options }: Call,
): Promise<Outcome> {
  const client = await clientAt(cluster, site);
  if (operation.kind === 'query') {
    const { value, guarantee } = await client.query(operation.name, args, options);
    return { value, note: guarantee };
  }
  const { result, copies } = await client.update(operation.name, args);
  return { value: result ?? undefined, note: `on ${copies} ${copies === 1 ? 'disk' : 'disks'}` };
}

/** Reports each new answer of a query. Rejects if the query fails, or when the signal aborts. */
export async function follow(
  cluster: Cluster,
  { site, operation, args, ...options }: Call,
  signal: AbortSignal,
  onAnswer: (outcome: Outcome) => void,
): Promise<void> {
  const client = await clientAt(cluster, site);
  const answers = client.watchQuery(operation.name, args, { ...options, signal });
  for await (const { value, guarantee } of answers)
    onAnswer({
      value,
      note: `${guarantee}, received at ${new Date().toLocaleTimeString('en-GB')}`,
    });
}
