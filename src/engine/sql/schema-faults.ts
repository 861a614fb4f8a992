/** Finds what keeps updates from writing the tables of a service's `schema` alike at all replicas. */

import { OWN_KEYS } from '../../base/text/current-advice.js';
import type { Schema } from '../contract/contract.js';
import {
  CLOCK_KEYWORDS,
  DATE_FUNCTIONS,
  unportableCallIn,
  UNSETTLED_FUNCTIONS,
  unsettledCall,
} from './functions.js';
import { statementsIn } from './schema.js';
import { type FunctionCall, callsIn, hasWord, nameOf, type Piece, piecesOf } from './syntax.js';

export const schemaFaultsOf = (service: string, { causal = '', forced = '' }: Schema): string[] =>
  statementsIn(`${causal}\n;${forced}`)
    .flatMap((statement) => faultsOf(piecesOf(statement)))
    .map((fault) => `in the schema of ${service}, ${fault}`);

function faultsOf(pieces: readonly Piece[]): string[] {
  const body = pieces.findIndex(({ word }) => word === '(');
  const table = nameOf(pieces[body - 1]);
  const calls = callsIn(pieces);
  const unsettled =
    calls.find(isUnsettled)?.name ??
    wordsIn(pieces[body]?.inside ?? []).find((word) => CLOCK_KEYWORDS.has(word));
  const call = unsettled === undefined ? unportableCallIn(calls) : unsettledCall(unsettled);
  const hasRowIds = pieces[1]?.word === 'table' && !hasWord(pieces.slice(body), 'rowid');
  return [
    ...(call === undefined ? [] : [`${table} ${call}`]),
    ...(hasRowIds
      ? [
          `${table} has automatic row ids, which may differ between replicas, so no update can insert a row: ${OWN_KEYS}`,
        ]
      : []),
  ];
}

const wordsIn = (pieces: readonly Piece[]): string[] =>
  pieces.flatMap(({ word, inside }) => [word, ...wordsIn(inside)]);

export const isUnsettled = ({ name, args }: FunctionCall): boolean =>
  UNSETTLED_FUNCTIONS.has(name) ||
  (DATE_FUNCTIONS.has(name) &&
    (args.length === 0 || ["'now'", "'localtime'", "'utc'"].some((word) => hasWord(args, word))));
