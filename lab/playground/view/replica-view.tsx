/** Shows a replica's data and its inside, with the buttons that disturb it. */

import { InspectionView } from '../../../src/tools/page/view/inspection-view.js';
import type { Action } from '../actions.js';
import type { ReplicaName } from '../cast.js';
import { ratingsText } from '../notation.js';
import type { Step } from '../timeline.js';

interface Props {
  readonly name: ReplicaName;
  readonly step: Step;
  readonly act: (action: Action) => void;
}

export function ReplicaView({ name, step: { scene, host }, act }: Props) {
  const replica = scene.replicas[name];
  return (
    <section class={`card replica ${name === host ? 'active' : ''}`} aria-label={name}>
      {replica === null ? (
        <h2 class="gone">{name} is down</h2>
      ) : (
        <InspectionView inspection={replica.inspection} />
      )}
      <footer>
        <p class="data">
          {replica === null ? null : ratingsText(replica.ratings)}
          {replica === null ? null : <small>{replica.tickets} tickets</small>}
        </p>
        {replica?.isPrimary === true ? <span class="badge">primary</span> : null}
        <button
          type="button"
          disabled={replica === null}
          title="Save a snapshot"
          onClick={() => act({ verb: 'snapshot', replica: name })}
        >
          Snapshot
        </button>
        <button
          type="button"
          onClick={() => act({ verb: replica === null ? 'start' : 'kill', replica: name })}
        >
          {replica === null ? 'Start' : 'Kill'}
        </button>
      </footer>
    </section>
  );
}
