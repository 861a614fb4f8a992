/** Derives from a column's zod schema how to read the text of its cells. */

import type { z } from 'zod';
import { counted, listed, show } from '../../base/text/phrases.js';
import { definitionOf } from './absent-cells.js';
import {
  dateMeanings,
  type Meaning,
  momentMeanings,
  numberMeanings,
  spellingsOf,
} from './notations.js';

export interface CellType {
  /** Completes "COLUMN must be …". */
  readonly allowed: string;
  readonly schema: z.ZodType;
  /** `text` has its outer spaces only if the type is text. */
  meaningsOf(text: string): readonly Meaning[];
}

/** As people, PostgreSQL and spreadsheets in common languages write them. */
const TRUE = /^(?:true|t|yes|y|1(?:\.0)?|wahr|ja|vrai|oui|verdadero|sí|vero|waar)$/i;
const FALSE = /^(?:false|f|no|n|0(?:\.0)?|falsch|nein|faux|non|falso|onwaar)$/i;

export const TEXT_CELL = 'text';
/** Such a cell is parsed once for all alternatives of its column. */
export const JSON_CELL = 'JSON';

const truthMeanings = (text: string): Meaning[] =>
  TRUE.test(text) || FALSE.test(text) ? [{ value: TRUE.test(text) }] : [];

/** Returns one type for each alternative of a union. */
export function cellTypesOf(schema: z.core.$ZodType): CellType[] {
  const def = definitionOf(schema);
  if ('innerType' in def) return cellTypesOf(def.innerType);
  if (def.type === 'pipe') return cellTypesOf(def.in);
  if (def.type === 'lazy') return cellTypesOf(def.getter());
  if (def.type === 'union') return def.options.flatMap(cellTypesOf);
  if (def.type === 'null' || def.type === 'undefined') return [];
  const [allowed, meaningsOf] = readerOf(schema as z.ZodType);
  return [{ allowed, meaningsOf, schema: schema as z.ZodType }];
}

const isWhole = (schema: z.ZodType): boolean => /int/.test((schema as z.ZodNumber).format ?? '');

type Reader = readonly [allowed: string, meaningsOf: CellType['meaningsOf']];

function readerOf(schema: z.ZodType): Reader {
  const { type } = schema.def;
  if (type === 'number')
    return ['a number', (text) => numberMeanings(text, isWhole(schema) ? 'count' : 'measure')];
  if (type === 'boolean') return ['true or false', truthMeanings];
  if (type === 'bigint')
    return ['a whole number', (text) => (/^-?\d+$/.test(text) ? [{ value: BigInt(text) }] : [])];
  if (type === 'enum') return choiceReader((schema as z.ZodEnum).options);
  if (type === 'literal') return choiceReader([...(schema as z.ZodLiteral).values]);
  if (type === 'date')
    return ['a date, or a time with its zone, such as 2024-12-31T18:30:00Z', instantMeanings];
  if (['array', 'tuple', 'object', 'record'].includes(type)) return [JSON_CELL, () => []];
  const { format } = schema as z.ZodString;
  if (format === 'date') return ['a date such as 2024-12-31', dateMeanings];
  if (format !== 'datetime') return [TEXT_CELL, (value) => [{ value }]];
  return datetimeReader(schema);
}

export const isTime = ({ schema }: CellType): boolean =>
  ['date', 'datetime'].includes((schema as z.ZodString).format ?? '');

/** Returns -1 for a time without seconds, and null for any fraction. `z.string().datetime()` has its precision in a check. */
function precisionOf({ def }: z.ZodType): number | null {
  const rules = [def, ...(def.checks ?? []).map((check) => Reflect.get(check, 'def') as object)];
  const format = rules.find((rule): rule is z.core.$ZodISODateTimeDef => 'precision' in rule);
  return format?.precision ?? null;
}

/** A time keeps its zone if the schema allows that, because its local day may matter. */
function datetimeReader(schema: z.ZodType): Reader {
  const precision = precisionOf(schema);
  const isValid = (value: string): boolean => schema.safeParse(value).success;
  const meaningsOf = (text: string): Meaning[] => {
    if (isValid(text)) return [{ value: text }];
    return momentMeanings(text).flatMap((meaning) => {
      const value = spellingsOf(meaning.value, precision).find(isValid);
      return value === undefined ? [] : { ...meaning, value };
    });
  };
  const [local = ''] = spellingsOf(
    { local: '2024-12-31T18:30:00', fraction: '', zone: '' },
    precision,
  );
  const [kind, example] = isValid(local)
    ? ['a time', local]
    : ['a time with its zone', `${local}Z`];
  return [`${kind}${unitOf(precision)}, such as ${example}`, meaningsOf];
}

function unitOf(precision: number | null): string {
  if (precision === null) return '';
  if (precision > 0) return `, with at most ${counted(precision, 'decimal')}`;
  return precision === 0 ? ', in whole seconds' : ', in whole minutes';
}

/** A time without a zone would depend on the machine. */
function instantMeanings(text: string): Meaning[] {
  const moments = momentMeanings(text).flatMap((each) =>
    each.value.zone === '' ? [] : { ...each, value: spellingsOf(each.value, null)[0] as string },
  );
  return (moments.length > 0 ? moments : dateMeanings(text)).map((each) => ({
    ...each,
    value: new Date(each.value),
  }));
}

const folded = (text: string): string =>
  text.toLowerCase().replace(/(?<=\p{L})[\s_-]+(?=\p{L})/gu, ' ');

function choiceReader(choices: readonly unknown[]): Reader {
  const meaningsOf = (text: string): Meaning[] => {
    if (choices.includes(text)) return [{ value: text }];
    const words = choices.filter(
      (each) => typeof each === 'string' && folded(each) === folded(text),
    );
    const others = [...numberMeanings(text), ...truthMeanings(text)];
    return [
      ...words.map((value) => ({ value })),
      ...others.filter(({ value }) => choices.includes(value)),
    ];
  };
  return [`${choices.length > 1 ? 'one of ' : ''}${listed(choices.map(show))}`, meaningsOf];
}
