/** Explains the playground's terms in a dialog, which also holds the rarely used controls. */

import { SEED_MAX } from '../address.js';
import type { Controlled } from './props.js';
import { Prose } from './prose.js';

const TERMS = [
  [
    'Processes',
    'Ann and Bob are clients. A front end (fe) passes their requests to replicas (rm, replica managers). Each replica has all data.',
  ],
  [
    'Update and record',
    'Ann:1 is the id of Ann’s first update. A replica that accepts an update writes a record of it into its log. rm-1:2 is record number 2 of rm-1.',
  ],
  [
    'Timestamp',
    'One count for each start of a replica: 2 under rm-1 means the records rm-1:1 and rm-1:2. So in a timestamp, rm-1:2 counts both. A timestamp covers another if it is at least as great in every column.',
  ],
  [
    'Gossip and heartbeats',
    'Gossip brings records to a peer in the background: a replica’s own at once, and those of others after a second or two. A heartbeat is a small, regular message without records. It continues while gossip is off.',
  ],
  [
    'Starts',
    'A restarted replica counts its records in a new column. rm-1~1 is the first start of rm-1, and rm-1~2:1 is the first record of its second start.',
  ],
  [
    'prev and its alternative',
    'prev is the client’s timestamp, sent with each request. If rm-1:1 and rm-2:1 record the same update, prev counts rm-1:1, and the alternative counts rm-2:1. A replica that covers either has the update.',
  ],
  [
    'Replica and value timestamp',
    'The replica timestamp counts the records on a replica’s disk. The value timestamp counts the records that it has executed, and that its answers include.',
  ],
  [
    'Timestamp table',
    'The replica timestamp that each peer has last reported, by gossip or in a heartbeat. A heartbeat that changes the table is never hidden.',
  ],
  [
    'Primary and order',
    'The sale of a ticket is a forced (totally ordered) update. The primary gives it an entry in a log, and the column “order” counts these entries. A view is one primary’s term of office. A filled entry is committed: a majority has it on disk.',
  ],
  [
    'Causal and fresh reads',
    'A causal read includes all that its client has seen. A fresh read asks two replicas, and so also includes every update that is on two disks.',
  ],
  [
    'Diagram',
    'Time runs to the right. [1,0,0] is the new timestamp of a client, or the new value timestamp of a replica. A red line is a cut, and an orange line a held link. Click a dot to return to its step.',
  ],
] as const;

export const openGuide = (): void => document.querySelector('dialog')?.showModal();

export function GuideView({ player, change }: Controlled) {
  const { seed } = player.timeline.plan;
  return (
    <dialog class="card guide" aria-label="Help">
      <header>
        <h2>Help</h2>
        <button
          type="button"
          onClick={({ currentTarget }) => currentTarget.closest('dialog')?.close()}
        >
          Close
        </button>
      </header>
      <p>
        The arrow keys step, and the space bar plays. If you act at an earlier step, the run takes a
        new course from there. The address replays what you see, so you can share a run or hand in a
        solution.
      </p>
      <dl>
        {TERMS.map(([term, meaning]) => (
          <div>
            <dt>{term}</dt>
            <dd>
              <Prose text={meaning} />
            </dd>
          </div>
        ))}
      </dl>
      <div class="buttons">
        {player.posed === null && (
          <label title="Determines the delays of messages and the timeouts of elections">
            Seed{' '}
            <input
              type="number"
              required
              min={0}
              max={SEED_MAX}
              key={seed}
              defaultValue={seed}
              onChange={({ currentTarget: input }) => {
                if (input.reportValidity())
                  change(() => player.begin(player.situation, input.valueAsNumber));
              }}
            />
          </label>
        )}
        {location.protocol === 'file:' ? null : (
          <a href={location.pathname} download="hearsay-playground.html">
            Save the playground as one file
          </a>
        )}
      </div>
      <p class="hint">
        This page runs hearsay’s real protocol code, with a simulated network, disks and clock. The
        course is the folder docs/course of hearsay. The paper is “Providing High Availability Using
        Lazy Replication” by Ladin, Liskov, Shrira and Ghemawat (1992).
      </p>
    </dialog>
  );
}
