/** Declares the side effects that `update` can request. Each call has an id, which its answer repeats. */

import type { Arguments, Consistency, OperationDescription } from '../../wire/messages.js';
import { type Pair, quoteWord } from '../lines/words.js';
import type { Choice } from '../shop/rescue.js';
import { EXCHANGES_KEPT, type Fault, type SettableStatus, type State } from './state.js';

export interface TerminalCall {
  readonly id: number;
  readonly operation: OperationDescription;
  readonly args: Arguments;
  readonly replica?: AskedReplica;
}

/** The one replica that is to answer a query. */
export interface AskedReplica {
  readonly name: string;
  /** The replica must first be connected. */
  readonly isCutOff: boolean;
}

export type Request =
  | { readonly kind: 'call'; readonly call: TerminalCall; readonly consistency: Consistency }
  /** Gives up a call that a later call replaces. */
  | { readonly kind: 'abort'; readonly id: number }
  /** Requests the status of all processes. */
  | { readonly kind: 'get-status'; readonly id: number; readonly afterMs: number }
  | {
      readonly kind: 'inspect';
      readonly id: number;
      readonly name: string;
      readonly afterMs: number;
    }
  | {
      readonly kind: 'set-status';
      readonly id: number;
      readonly name: string;
      readonly value: SettableStatus;
    }
  | { readonly kind: 'disturb'; readonly name: string; readonly fault: Fault }
  /** Finds the film with an id, or else the films whose titles contain the text. */
  | { readonly kind: 'find-films'; readonly text: string; readonly movieId: number | null }
  | { readonly kind: 'switch-user'; readonly user: string }
  | { readonly kind: 'rescue'; readonly choice: Choice }
  | { readonly kind: 'redraw' | 'quit' };

/** The next state, and the requests to perform in order. */
export interface Step {
  readonly state: State;
  readonly requests: readonly Request[];
}

/** Creates a step without requests. */
export const only = (state: State): Step => ({ state, requests: [] });

/** Calls an operation. Queries use the selected consistency level. */
export function call(
  state: State,
  operation: OperationDescription,
  args: Arguments,
  replica?: AskedReplica,
): Step {
  const { nextId, consistency } = state;
  return {
    state: { ...state, nextId: nextId + 1 },
    requests: [
      {
        kind: 'call',
        call: { id: nextId, operation, args, ...(replica && { replica }) },
        consistency,
      },
    ],
  };
}

/** Calls an operation and lists it in the results. `pairs` are its arguments as text. */
export function callAndRecord(
  state: State,
  operation: OperationDescription,
  args: Arguments,
  pairs: readonly Pair[],
  replica?: AskedReplica,
): Step {
  const words = pairs.map(([key, text]) => `${key}=${quoteWord(text)}`);
  const exchange = {
    id: state.nextId,
    operation,
    request: [operation.name, ...words].join(' '),
    args,
    title: state.titles.get(Number(args['movieId'])) ?? null,
    replica: replica?.name ?? null,
    consistency: replica === undefined ? state.consistency : 'causal',
    outcome: { kind: 'waiting', seconds: 0 },
  } as const;
  const exchanges = [exchange, ...state.exchanges].slice(0, EXCHANGES_KEPT);
  return call({ ...state, exchanges, resultsScroll: 0 }, operation, args, replica);
}

/** Writes arguments as a user would type them. */
export const pairsOf = (args: Arguments): Pair[] =>
  Object.entries(args).map(([name, value]) => [
    name,
    typeof value === 'string' ? value : JSON.stringify(value),
  ]);

/** Chains two steps, and keeps the requests of both. */
export function andThen(step: Step, next: (state: State) => Step): Step {
  const { state, requests } = next(step.state);
  return { state, requests: [...step.requests, ...requests] };
}
