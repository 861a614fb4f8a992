/** Arranges the form, the replicas and one of four views of the cluster, so that a small window shows them all. */

import { useState } from 'preact/hooks';
import { type Cluster, hostsOf } from './cluster.js';
import { DiagramView } from './diagram-view.js';
import type { Swimlanes } from './drawing.js';
import { ErrorsView } from './errors-view.js';
import { InsideView } from './inside-view.js';
import { OperationsView } from './operations-view.js';
import { ReplicasView } from './replicas-view.js';
import { FIRST_TABLE, TablesView } from './tables-view.js';

const TABS = ['Events', 'Inside the replicas', 'Tables', 'Errors'] as const;

export function ClusterView({ cluster }: { cluster: Cluster }) {
  const [tab, setTab] = useState<(typeof TABS)[number]>('Events');
  const [browsing, setBrowsing] = useState(FIRST_TABLE);
  const { client, status } = cluster;
  const failed = status?.members.map(({ failedUpdates }) => failedUpdates ?? 0) ?? [];
  const errors = cluster.faults.all.length + Math.max(0, ...failed);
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
              {name === 'Errors' && errors > 0 ? <span class="badge">{errors}</span> : null}
            </button>
          ))}
        </nav>
        {/* A hidden diagram keeps its position and its selection. The other views ask only while they are open. */}
        <DiagramView cluster={cluster} lanes={lanesOf(cluster)} isHidden={tab !== 'Events'} />
        {isReady && tab === 'Inside the replicas' ? (
          <InsideView client={client} status={status} />
        ) : null}
        {isReady && tab === 'Tables' ? (
          <TablesView
            cluster={cluster}
            client={client}
            browsing={browsing}
            onChange={(change) => setBrowsing((now) => ({ ...now, ...change }))}
          />
        ) : null}
        {isReady && tab === 'Errors' ? <ErrorsView cluster={cluster} client={client} /> : null}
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
