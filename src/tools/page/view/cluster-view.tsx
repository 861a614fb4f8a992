/** Arranges the form, the replicas and one view of the cluster, so that a small window shows them all. */

import { useRef, useState } from 'preact/hooks';
import { goneReplicas } from '../../cluster/gone.js';
import type { Row } from '../cells.js';
import { isDemo } from '../examples.js';
import { AnswerView } from './answer-view.js';
import type { Result } from './calls.js';
import { type Cluster, hostsOf } from './cluster.js';
import { DiagramView } from './diagram-view.js';
import type { Swimlanes } from './drawing.js';
import { ErrorsView } from './errors-view.js';
import { InsideView } from './inside-view.js';
import { LongQueriesView } from './long-queries-view.js';
import { OperationsView } from './operations-view.js';
import { ReplicasView } from './replicas-view.js';
import { ALL_ROWS, TablesView } from './tables-view.js';
import { useStored } from './use-stored.js';

const TABS = ['Tables', 'Answer', 'Errors', 'Events', 'Inside the replicas'] as const;

export function ClusterView({ cluster }: { cluster: Cluster }) {
  const { client, status } = cluster;
  const [chosenTab, setTab] = useStored('tab');
  const [fold, setFold] = useStored('replicas');
  const [browsing, setBrowsing] = useState(ALL_ROWS);
  const [answer, setAnswer] = useState<Result | null>(null);
  const [row, setRow] = useState<Row | null>(null);
  const views = useRef<HTMLDivElement>(null);
  // The demo is about replication. The author of a service wants its data.
  const showsReplication = client !== null && isDemo(client.service);
  const tab = TABS.find((name) => name === chosenTab) ?? (showsReplication ? 'Events' : 'Tables');
  const isUnfolded = fold === null ? showsReplication : fold === 'open';
  const showAnswer = (result: Result, opens: boolean): void => {
    setAnswer(result);
    if (!opens) return;
    setTab('Answer');
    requestAnimationFrame(() => views.current?.scrollIntoView({ block: 'nearest' }));
  };
  const failed = status?.members.map(({ failedUpdates }) => failedUpdates ?? 0) ?? [];
  const errors = cluster.faults.all.length + Math.max(0, ...failed);
  const isReady = client !== null && status !== null;
  return (
    <main class="cluster">
      <OperationsView cluster={cluster} row={row} onAnswer={showAnswer} />
      <div class="card views" ref={views}>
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
        {/* A hidden diagram keeps its position and its selection, and a hidden answer stays live. The other views ask only while they are open. */}
        <DiagramView cluster={cluster} lanes={lanesOf(cluster)} isHidden={tab !== 'Events'} />
        <section class="answer" aria-label="Answer" hidden={tab !== 'Answer'}>
          {answer === null ? (
            <p class="hint">The answer of your next query appears here.</p>
          ) : (
            <AnswerView key={answer.id} cluster={cluster} result={answer} onUse={setRow} />
          )}
        </section>
        {isReady && tab === 'Inside the replicas' ? (
          <InsideView client={client} status={status} />
        ) : null}
        {isReady && tab === 'Tables' ? (
          <TablesView
            cluster={cluster}
            client={client}
            browsing={browsing}
            onUse={setRow}
            onChange={(change) => setBrowsing((now) => ({ ...now, ...change }))}
          />
        ) : null}
        {isReady && tab === 'Errors' ? <ErrorsView cluster={cluster} client={client} /> : null}
        {isReady ? <LongQueriesView client={client} status={status} /> : null}
      </div>
      <ReplicasView
        cluster={cluster}
        isOpen={isUnfolded}
        onToggle={() => setFold(isUnfolded ? 'folded' : 'open')}
      />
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
  const lost = goneReplicas(status?.members.map(({ name }) => name) ?? [], disturbed);
  return { gone: [...gone, ...lost, ...closed.flatMap(hostsOf)], silent, cutOff };
}
