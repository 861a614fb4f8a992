/** Lets a branch of edition 2 execute the recorded writes of an office that has adopted edition 3 (rule N5). */

import type { StatementDatabase } from '../../platform/ports/database.js';
import { hasNotes } from './additions.js';
import type { WriteLayout } from './layout.js';
import type { RecordedWrites } from './recording.js';

export interface Following extends Pick<RecordedWrites, 'replay' | 'replayDecision' | 'afterCall'> {
  readonly layout: () => WriteLayout;
  /** The writes suit this build's tables only if their build has this digest too. */
  readonly sqlDigest: string;
}

/** Most services of edition 2 never meet recorded writes, so `build` runs only at the first use. */
export function followingOf(
  build: () => RecordedWrites,
  hasTables: boolean,
  sqlDigest: string,
): Following {
  let built: RecordedWrites | undefined;
  const writes = (): RecordedWrites => (built ??= build());
  /** Spares each logged call the search for a second body. */
  const mayHaveNotes = new WeakMap<StatementDatabase, boolean>();
  return {
    sqlDigest,
    layout: () => writes().layout,
    replayDecision: (...logged) => writes().replayDecision(...logged),

    replay(db, body, text) {
      mayHaveNotes.set(db, true);
      writes().replay(db, body, text);
    },

    afterCall(db, body) {
      if (!mayHaveNotes.has(db)) mayHaveNotes.set(db, hasTables && hasNotes(db));
      if (mayHaveNotes.get(db) === true) writes().afterCall(db, body);
    },
  };
}
