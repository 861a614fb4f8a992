/** Arranges the form, the replicas and one of three views of the cluster, so that a small window shows them all. */

import { useState } from 'preact/hooks';
import { type Cluster, hostsOf } from './cluster.js';
import { DiagramView } from './diagram-view.js';
import type { Swimlanes } from './drawing.js';
import { InsideView } from './inside-view.js';
import { OperationsView } from './operations-view.js';
import { ReplicasView } from './replicas-view.js';
import { TablesView } from './tables-view.js';

const TABS = ['Events', 'Inside the replicas', 'Tables'] as const;

export function ClusterView({ cluster }: { cluster: Cluster }) {
  const [tab, setTab] = useState<(typeof TABS)[number]>('Events');
  const { client, status } = cluster;
  const isReady = client !== null && status !== null;
  return (
    <main class="cluster">
      <OperationsView cluster={cluster} />
      <div class="card views">
        <nav class="tabs" aria-label="views">
          {TABS.map((name) => (
            <button
              key={name}
              type="button"
              aria-pressed={name === tab}
              onClick={() => setTab(name)}
            >
              {name}
            </button>
          ))}
        </nav>
        {/* A hidden diagram keeps its position and its selection. The other views ask only while they are open. */}
        <DiagramView cluster={cluster} lanes={lanesOf(cluster)} isHidden={tab !== 'Events'} />
        {isReady && tab === 'Inside the replicas' ? (
          <InsideView client={client} status={status} />
        ) : null}
        {isReady && tab === 'Tables' ? <TablesView cluster={cluster} client={client} /> : null}
      </div>
      <ReplicasView cluster={cluster} />
    </main>
  );
}

/** Lists the processes that are down, muted or cut off. */
function lanesOf({ status, disturbed }: Cluster): Swimlanes {
  const gone = (status?.members ?? [])
    .filter((member) => ['UNREACHABLE', 'OFFLINE'].includes(member.status.value))
    .map(({ name }) => name);
  const { silent = [], cutOff = [], held = {}, branches = {} } = disturbed ?? {};
  const closed = Object.keys(held).filter((name) => name in branches);
  return { gone: [...gone, ...closed.flatMap(hostsOf)], silent, cutOff };
}
