/** Records the calls of a run, and what each site has shown of them. It knows no update ids or bodies. */

import { HearsayError } from '../../../src/base/errors.js';
import type { StockUpdate } from './back-office.js';
import type { Build } from './edits.js';
import type { Effect } from './till-service.js';

export interface Call {
  readonly id: string;
  readonly operation: 'sell' | 'book' | 'reserve' | 'charge' | StockUpdate;
  readonly item: string;
  /** The amount of a fee or a stock update, which is the same in every build. */
  readonly cents?: number;
  /** A call that every build accepts, from a client that outwaits every fault. A forced call must meet no migration with SQL. */
  isOrdinary: boolean;
  /** The builds of the front ends that the call could reach. With one build, it has no reason for a second body. */
  readonly builds: Set<Build>;
  /** One entry for each acknowledgement. */
  readonly results: unknown[];
  readonly errors: HearsayError[];
}

export function outcomeOf({ results, errors }: Call): 'done' | 'refused' | 'unknown' {
  if (results.length > 0) return 'done';
  return errors.every(({ definite }) => definite) ? 'refused' : 'unknown';
}

/** The service refuses a seat that is taken or not for sale, with or without a release. */
export const isRefusalOfSeat = ({ code, message }: HearsayError): boolean =>
  code === 'REFUSED' && message.includes('seat');

export class Ledger {
  readonly calls: Call[] = [];
  /** The states that the sites had before their stops. */
  past: { readonly site: string; readonly effects: ReadonlyMap<string, Effect> }[] = [];
  /** The build of each site's latest start. */
  readonly #builds = new Map<string, Build>();
  readonly #open = new Set<{ readonly call: Call; readonly sites: readonly string[] }>();
  readonly #first: Build;
  #isMigrating = false;

  constructor(first: Build) {
    this.#first = first;
  }

  /** Adds a call that has no attempt yet. */
  begin(given: Pick<Call, 'operation' | 'item' | 'cents' | 'isOrdinary'>): Call {
    const id = `${given.operation}-${this.calls.length + 1}`;
    const call = { ...given, id, builds: new Set<Build>(), results: [], errors: [] };
    this.calls.push(call);
    return call;
  }

  buildAt(site: string): Build {
    return this.#builds.get(site) ?? this.#first;
  }

  /** Whether a release with SQL has reached only some members. */
  set isMigrating(isMigrating: boolean) {
    this.#isMigrating = isMigrating;
    for (const { call } of this.#open) this.#excuse(call);
  }

  #excuse(call: Call): void {
    if (this.#isMigrating && call.operation !== 'sell') call.isOrdinary = false;
  }

  onStart(site: string, build: Build): void {
    this.#builds.set(site, build);
    for (const { call, sites } of this.#open) if (sites.includes(site)) call.builds.add(build);
  }

  /** Records one attempt of a call through these sites. Resolves with its error, or with null. */
  async attempt(
    call: Call,
    sites: readonly string[],
    answer: Promise<{ readonly result: unknown }>,
  ): Promise<HearsayError | null> {
    const attempt = { call, sites };
    for (const site of sites) call.builds.add(this.buildAt(site));
    this.#open.add(attempt);
    this.#excuse(call);
    try {
      call.results.push((await answer).result);
      return null;
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      call.errors.push(error);
      return error;
    } finally {
      this.#open.delete(attempt);
    }
  }
}
