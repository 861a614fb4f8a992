/** Shows a replica's data and as much of its inside as the situation needs, with the buttons that disturb it. */

import { InspectionView } from '../../../src/tools/page/view/inspection-view.js';
import type { Action } from '../actions.js';
import type { ReplicaName } from '../cast.js';
import { listingText, purposeOf, writeTimeText } from '../notation.js';
import type { Player } from '../player.js';
import type { RunningReplica } from '../scene.js';
import { VectorsView } from './vectors-view.js';

interface Props {
  readonly name: ReplicaName;
  readonly player: Player;
  readonly act: (action: Action) => void;
}

export function ReplicaView({ name, player, act }: Props) {
  const { scene, host } = player.step;
  const replica = scene.replicas[name] ?? null;
  const isDestroyed = scene.destroyed.includes(name);
  const isOpen = replica !== null && player.has('inside');
  return (
    <section
      class={`card replica ${name === host ? 'active' : ''} ${replica === null ? 'down' : ''}`}
      aria-label={name}
    >
      {isOpen ? (
        <InspectionView inspection={replica.inspection} />
      ) : (
        <header>
          <h2>{name}</h2>
          <small>{isDestroyed ? 'is destroyed' : replica === null ? 'is down' : ''}</small>
        </header>
      )}
      {replica !== null && !isOpen && player.has('timestamps') && (
        <Timestamps {...{ player, replica }} />
      )}
      {replica !== null && player.has('order') && <OrderView replica={replica} />}
      <footer>
        <p class="data">
          {replica === null ? null : listingText(replica)}
          {replica !== null && player.has('order') && <small>{replica.tickets} tickets left</small>}
          {replica?.show == null ? null : (
            <small>write time {writeTimeText(replica.show.stamp)}</small>
          )}
        </p>
        {player.has('snapshot') && (
          <button
            type="button"
            disabled={replica === null}
            title="Save a snapshot"
            onClick={() => act({ verb: 'snapshot', replica: name })}
          >
            Snapshot
          </button>
        )}
        {player.has('kill') && !isDestroyed && (
          <button
            type="button"
            onClick={() => act({ verb: replica === null ? 'start' : 'kill', replica: name })}
          >
            {replica === null ? 'Start' : 'Kill'}
          </button>
        )}
      </footer>
    </section>
  );
}

function Timestamps({
  player,
  replica: { inspection },
}: {
  player: Player;
  replica: RunningReplica;
}) {
  const rows = [
    { title: 'value timestamp', counts: inspection.valueTimestamp },
    ...(player.has('table') ? inspection.table : []).map(({ name, timestamp }) => ({
      title: `${name} has reported`,
      counts: timestamp,
    })),
    ...inspection.requests.items
      .filter(({ kind }) => kind !== 'forced update')
      .map(({ kind, prev }) => ({ title: `waiting ${kind}`, counts: prev })),
  ];
  return (
    <VectorsView scene={player.step.scene} vectors={rows.map((row) => ({ ...row, marked: [] }))} />
  );
}

/** The forced log shows so many entries, from its end. */
const ENTRIES_SHOWN = 8;

function OrderView({ replica: { order, isPrimary, isCandidate } }: { replica: RunningReplica }) {
  const { view, commit, entries, last } = order;
  const shown = entries.slice(-ENTRIES_SHOWN);
  return (
    <div class="order">
      <p>
        <b class={isPrimary ? 'badge' : ''}>
          {isPrimary ? 'primary' : isCandidate ? 'candidate' : 'backup'}
        </b>{' '}
        in view <b>{view}</b>, commit number <b>{commit}</b>
      </p>
      <ol aria-label="Log of the primary’s entries">
        {shown.length < last && <li class="earlier">…</li>}
        {shown.map((entry) => (
          <li
            key={entry.seq}
            class={entry.seq <= commit ? 'committed' : ''}
            title={entry.seq <= commit ? 'committed' : 'not committed'}
          >
            <b>{entry.seq}</b> {purposeOf(entry)} <small>view {entry.born.n}</small>
          </li>
        ))}
      </ol>
    </div>
  );
}
