/**
 * Prints which objects have one form each, as JSON: a process of its own, for what ran before in another one has changed
 * the forms of things.
 */

import { runInThisContext } from 'node:vm';
import type { Name, SessionId } from '../../src/base/ids.js';
import { newSession } from '../../src/client/session/state.js';
import { emptyState } from '../../src/frontend/state.js';
import { decodeFrame, encodeFrames } from '../../src/wire/codec.js';
import { MESSAGES } from '../../bench/samples.js';

// What begins with % is V8's own, and no JavaScript that a compiler here would take.
const haveOneForm = runInThisContext('(one, other) => %HaveSameMap(one, other)') as (
  one: unknown,
  other: unknown,
) => boolean;
const isShort = runInThisContext('(value) => %IsSmi(value)') as (value: unknown) => boolean;

const MANY = 20;

function areOfOneForm(make: (number: number) => unknown): boolean {
  const things = Array.from({ length: MANY }, (_, number) => make(number));
  return things.every((thing) => haveOneForm(thing, things[0]));
}

const sessions = areOfOneForm((number) =>
  newSession({
    session: `session-${number}` as SessionId,
    user: 'bench',
    pipeline: number % 2 === 0,
    hasOthers: false,
  }),
);
const messages = Object.entries(MESSAGES).map(([kind, make]) => [
  kind,
  areOfOneForm(
    (number) => encodeFrames([make(number + 1)]).flatMap((frame) => decodeFrame(frame))[0],
  ),
]);

// As a draw may come: whole, and yet a float.
const firstRequestId = [1.5].reduce((product, factor) => product * factor, 2);
const self = { name: 'fe-1' as Name, firstRequestId };
const { nextRequestId } = emptyState(self, { trace: false });

console.log(
  JSON.stringify({
    sessions,
    ...Object.fromEntries(messages),
    'a draw that is a float': !isShort(firstRequestId),
    'request ids after it': isShort(nextRequestId),
  }),
);
