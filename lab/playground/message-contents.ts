/** Lists what an opened message contains. */

import { isAlias, numberOf, type TravellingRecord, updatesIn } from '../../src/log/record.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { Parcel } from '../cores/network.js';
import { entryText, timestampText, type Vector, vectorOf } from './notation.js';
import type { Scene } from './scene.js';

export interface Contents {
  readonly vectors: readonly Vector[];
  /** The other fields, by their names in the protocol. */
  readonly fields: readonly (readonly [name: string, text: string])[];
}

export function contentsOf(scene: Scene, parcel: Parcel): Contents {
  const vectors: Vector[] = [];
  const fields: [string, string][] = [];
  const textOf = (value: unknown): string => JSON.stringify(value, null, 1).replaceAll(/\s+/g, ' ');
  const body = parcel?.kind === 'greeting' ? parcel.counterpart : (parcel ?? {});
  for (const [name, value] of Object.entries<unknown>(body)) {
    if (value instanceof VectorTimestamp) vectors.push(vectorOf(scene, name, value));
    else if (name === 'records') {
      const records = value as readonly TravellingRecord[];
      fields.unshift(...records.map((record) => recordField(scene, record)));
    } else if (name !== 'kind' && value !== undefined) fields.push([name, textOf(value)]);
  }
  return { vectors, fields };
}

function recordField(scene: Scene, record: TravellingRecord): [string, string] {
  const body = isAlias(record)
    ? `update ${numberOf(record.id)}, without its body`
    : updatesIn(record.body)
        .map((each) => `update ${numberOf(each)}, ${each.operation} ${JSON.stringify(each.args)}`)
        .join('; ');
  const name = `record ${entryText(scene, record)}`;
  return [name, `${body}; depends on ${timestampText(scene, record.prev)}`];
}
