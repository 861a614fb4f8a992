/** Lists what an opened message contains, in the course's words. It leaves out the fields that only serve the transport. */

import {
  isAlias,
  numberOf,
  type TravellingRecord,
  updatesIn,
  type UpdateBody,
} from '../../src/log/record.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import type { Parcel } from '../cores/network.js';
import type { Listing } from './cinema.js';
import {
  entryText,
  errorText,
  listingText,
  purposeOf,
  timestampText,
  type Vector,
  vectorOf,
  writeTimeText,
} from './notation.js';
import type { Scene } from './scene.js';

type Field = readonly [name: string, text: string];

export interface Contents {
  readonly vectors: readonly Vector[];
  readonly fields: readonly Field[];
}

const TIMESTAMPS: Readonly<Record<string, string>> = {
  prev: 'prev',
  alternative: 'its alternative',
  timestamp: 'timestamp',
  valueTimestamp: 'sender’s value timestamp',
  replicaTimestamp: 'sender’s replica timestamp',
};

export function contentsOf(scene: Scene, parcel: Parcel): Contents {
  const body = new Map<string, unknown>(Object.entries(parcel ?? {}));
  const vectors = Object.entries(TIMESTAMPS).flatMap(([name, title]) => {
    const value = body.get(name);
    return value instanceof VectorTimestamp ? vectorOf(scene, title, value) : [];
  });
  return { vectors, fields: fieldsOf(scene, parcel) };
}

function fieldsOf(scene: Scene, parcel: Parcel): Field[] {
  switch (parcel?.kind) {
    case 'client-update':
    case 'update':
    case 'forward':
      return [
        ['update id', numberOf(parcel)],
        ['body', callText(parcel)],
        ['write time', writeTimeText(parcel.stamp)],
      ];
    case 'client-query':
      return [['kind of read', parcel.consistency]];
    case 'query':
      return parcel.collect ? [['also asks for', 'a report of the replica timestamp']] : [];
    case 'answer':
      return parcel.outcome.kind === 'value'
        ? [['value', listingText(parcel.outcome.value as Listing)]]
        : [];
    case 'answered':
      return [
        ['value', listingText(parcel.value as Listing)],
        ['kind of read', parcel.guarantee],
      ];
    case 'updated':
    case 'forced-answered':
      return [['disks with the update', String(parcel.copies)]];
    case 'failed':
    case 'declined':
      return [['error', errorText(parcel.code)]];
    case 'gossip':
    case 'fetched':
      return parcel.records.map((record) => recordField(scene, record));
    case 'fetch':
      return parcel.ranges.map(({ origin, from, to }) => {
        const ends = [...new Set([from, to])].map((seq) => entryText(scene, { origin, seq }));
        return ['asks for', ends.join(' to ')];
      });
    case 'pre-vote':
    case 'vote':
      return [['candidate’s log', `${parcel.op} entries, from view ${parcel.lnv.n}`]];
    case 'vote-answered':
      return [
        ['vote', parcel.granted ? 'yes' : 'no'],
        ['voter’s view', String(parcel.view.n)],
      ];
    case 'prepare':
    case 'state':
      return [
        ...parcel.entries.map(
          (entry): Field => [
            `entry ${entry.seq}`,
            `${purposeOf(entry)}, from view ${entry.born.n}`,
          ],
        ),
        ['commit number', String(parcel.commit)],
      ];
    case 'prepare-ok':
      return [
        ['view', String(parcel.view.n)],
        ['last entry on disk', String(parcel.op ?? 'from an earlier view')],
      ];
    case 'get-state':
      return [['asks for', `the entries after entry ${parcel.after}`]];
    default:
      return [];
  }
}

function callText({ operation, args }: Pick<UpdateBody, 'operation' | 'args'>): string {
  if (operation === 'rate') return `rate ${Number(args['stars'])}★`;
  return operation === 'schedule' ? `set the show to ${Number(args['hour'])} pm` : 'buy a ticket';
}

function recordField(scene: Scene, record: TravellingRecord): Field {
  const body = isAlias(record)
    ? `update ${numberOf(record.id)}, without its body`
    : updatesIn(record.body)
        .map((each) => `update ${numberOf(each)}, ${callText(each)}`)
        .join('; ');
  const name = `record ${entryText(scene, record)}`;
  return [name, `${body}; depends on ${timestampText(scene, record.prev)}`];
}
