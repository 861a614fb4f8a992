import { expect } from 'chai';
import { isMove, movesOf, originsOf } from '../../src/server/files/move-notes.js';

const idOf = (scope: string) => `${'0'.repeat(64)}-${scope.repeat(32)}-9`;

/** `c<ab` is a copy into the scope c, with the joint sources a and b. */
const notesOf = (text: string) =>
  text
    .split(' ')
    .flatMap((each) => movesOf(idOf(each.charAt(0)), each.slice(2).split('').map(idOf)));

function followed(notes: string[], stored: string): string {
  const origins = originsOf(notes, (id) => stored.includes(id.charAt(65)));
  for (const origin of origins.values()) expect(stored).to.include(origin[65]);
  return [...origins.keys()]
    .map((id) => id.charAt(65))
    .sort()
    .join('');
}

describe('the bytes of a moved file', () => {
  for (const [title, notes, stored, expected] of [
    ['follow through further moves and copies', 'd<bc c<b b<a', 'a', 'bcd'],
    ['follow from either of two moves', 'c<a c<b', 'b', 'c'],
    ['follow once all joint sources have them', 'c<ab', 'ab', 'c'],
    ['follow two concurrent copies that count each other', 'b<ac c<ab', 'a', 'bc'],
    ['stay while a planted row is a source', 'c<ae', 'a', ''],
    ['stay if the copy of a planted row is copied again', 'c<ae d<ac', 'a', ''],
    ['stay if that copy moves back to the planted row', 'c<ae e<c', 'a', ''],
  ] as const)
    it(title, () => {
      expect(notesOf(notes).every(isMove)).to.equal(true);
      expect(followed(notesOf(notes), stored)).to.equal(expected);
    });

  it('stay while a note of the joint sources has not arrived', () => {
    expect(followed(notesOf('c<ae').slice(0, 1), 'a')).to.equal('');
  });
});
