/** Decides in plain JavaScript which rows a user may hold, and draws the writes that change this. */

import type { Random } from '../../../../src/base/random.js';
import type { Database } from '../../../../src/platform/ports/database.js';
import { FIRST_DAY, type Write } from './sharing-service.js';

export const USERS = ['ann', 'bob', 'cy'];

/** Begins each value of the column that no device may get. */
export const PRICE = 'price-';

/** By their text, the first two would fall on the other side of FIRST_DAY. */
const DUES = [
  '2027-01-01T23:00:00-02:00',
  '2027-01-02T01:00:00+03:00',
  '2027-02-01T00:00:00Z',
  FIRST_DAY,
];

const instantOf = (time: string): number => Temporal.Instant.from(time).epochMilliseconds;

/** Returns the rows in the form of the query `all`. */
export function rowsOfUser(db: Database, user: string, version: number): string[] {
  const docs = db.all<{ id: number; owner: string; title: string; due: string }>(
    'SELECT * FROM docs',
  );
  const shares = db.all<{ user: string; doc: number }>('SELECT * FROM shares');
  const comments = db.all<{ id: number; doc: number; text: string }>('SELECT * FROM comments');
  const isShared = (id: number): boolean =>
    shares.some((each) => each.user === user && each.doc === id);
  const held = docs
    .filter(({ id, owner }) => owner === user || (version > 1 && isShared(id)))
    .filter(({ due }) => version < 3 || instantOf(due) >= instantOf(FIRST_DAY));
  const isHeld = (doc: number): boolean => held.some(({ id }) => id === doc);
  return [
    ...held.map(({ id, owner, title, due }) => `docs ${id} ${owner} ${title} ${due}`),
    ...shares
      .filter((each) => each.user === user || (version > 1 && isHeld(each.doc)))
      .map((each) => `shares ${each.user} ${each.doc}`),
    ...comments
      .filter(({ doc }) => isHeld(doc))
      .map(({ id, doc, text }) => `comments ${id} ${doc} ${text}`),
  ].sort();
}

/** Each text is new, so that it names one write. */
export function drawWrites(random: Random): Write[] {
  const draw = (): Write => {
    const [doc, comment, user] = [random.below(6), random.below(12), random.pick(USERS)];
    const [due, text] = [random.pick(DUES), `text-${1e8 + random.below(1e8)}`];
    const skip = { ifMissing: 'skip' };
    const writes: Write[] = [
      ['put', 'docs', { id: doc, owner: user, title: text, due, price: PRICE + text }],
      ['patch', 'docs', { id: doc }, { owner: user }, skip],
      ['patch', 'docs', { id: doc }, random.pick([{ due }, { title: text }]), skip],
      ['put', 'shares', { user, doc }],
      random.chance(1, 4) ? ['removeAll', 'shares', { user }] : ['remove', 'shares', { user, doc }],
      ['put', 'comments', { id: comment, doc, text }],
      ['patch', 'comments', { id: comment }, { doc }, skip],
      random.chance(1, 3)
        ? ['remove', 'docs', { id: doc }]
        : ['put', 'comments', { id: comment, doc, text }],
    ];
    return random.pick(writes);
  };
  return Array.from({ length: 1 + random.below(3) }, draw);
}
