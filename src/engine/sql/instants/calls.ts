/** Knows which of SQLite's functions compare their arguments, and which return a datetime. */

import type { Rewrite } from './rewrite.js';
import { PLAIN, shapeAt, typeOfShape, unionOf, type Value, type ValueType } from './values.js';

/** The formats of `strftime` that write a date with its time. */
const TIME_FORMAT = /^(?:%Y-%m-%d|%F)[T ](?:%H:(?:%M|00)(?::(?:%S|%f|00))?|%T|%R)Z?$/;

/** `datetime` and `strftime` write UTC, in a spelling that INSTANT reads. */
const COMPUTED: ValueType = { ...PLAIN, datetime: { otherTexts: [] }, isStoredSpelling: true };

const oneOf = (values: readonly Value[]): ValueType => unionOf(values.map(({ type }) => type));

/** Returns what a call adds to the description of its expression. */
export function resultOfCall(
  name: string,
  args: readonly Value[],
  rewrite: Rewrite,
): Pick<Value, 'type' | 'constants'> {
  const [first, second] = args;
  if (first === undefined) return { type: PLAIN };
  switch (name) {
    case 'coalesce':
    case 'ifnull': {
      const type = oneOf(args);
      // A JSON path is not constant if a column may come first.
      const isKnown = type.datetime !== null || args.every(({ constants }) => constants);
      return isKnown
        ? { type, constants: args.flatMap(({ constants = [] }) => constants) }
        : { type };
    }
    case 'min':
    case 'max':
    case 'nullif':
      rewrite.expectTimes(args);
      rewrite.sort(args, [first]);
      return { type: oneOf(name === 'nullif' ? [first] : args) };
    case 'if':
    case 'iif':
      return { type: oneOf(args.filter((_, at) => at % 2 === 1 || at === args.length - 1)) };
    case 'lag':
    case 'lead':
      return { type: oneOf(args.filter((_, at) => at !== 1)) };
    case 'first_value':
    case 'last_value':
    case 'nth_value':
    case 'likelihood':
    case 'likely':
    case 'unlikely':
      return { type: oneOf([first]) };
    case 'datetime':
      return { type: first.type.datetime === null ? PLAIN : COMPUTED };
    case 'strftime':
      return { type: second?.type.datetime && isTimeFormat(first) ? COMPUTED : PLAIN };
    case 'json':
    case 'jsonb':
      return { type: { ...PLAIN, json: first.type.json } };
    case 'json_extract':
    case 'jsonb_extract':
      return {
        type: second && args.length === 2 ? typeOfShape(shapeAt(first.type.json, second)) : PLAIN,
      };
    default:
      return { type: PLAIN };
  }
}

const isTimeFormat = ({ constants = [] }: Value): boolean =>
  constants.some((each) => 'literal' in each && TIME_FORMAT.test(String(each.literal)));
