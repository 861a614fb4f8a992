/** Arranges the form, the replicas and one view of the cluster, so that a small window shows them all. */

import { useRef, useState } from 'preact/hooks';
import { goneReplicas } from '../../cluster/gone.js';
import { isDemo } from '../examples.js';
import type { ChosenRow } from '../row-inputs.js';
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
import { TablesView } from './tables-view.js';
import type { Navigation } from './use-place.js';
import { useStatement } from './use-statement.js';
import { useStored } from './use-stored.js';

const TABS = ['Tables', 'Answer', 'Errors', 'Events', 'Inside the replicas'] as const;

interface ClusterProps extends Navigation {
  readonly cluster: Cluster;
  /** A hidden view keeps its form and its answers, and its requests run on. */
  readonly isHidden: boolean;
}

export function ClusterView({ cluster, place, go, isHidden }: ClusterProps) {
  const { client, status } = cluster;
  const [fold, setFold] = useStored('replicas');
  const statement = useStatement(client);
  const [answer, setAnswer] = useState<Result | null>(null);
  const [row, setRow] = useState<ChosenRow | null>(null);
  const views = useRef<HTMLDivElement>(null);
  // The demo is about replication. The author of a service wants its data.
  const showsReplication = client !== null && isDemo(client.service);
  const tab = TABS.find((name) => name === place.tab) ?? (showsReplication ? 'Events' : 'Tables');
  const isUnfolded = fold === null ? showsReplication : fold === 'open';
  const showAnswer = (result: Result, opens: boolean): void => {
    setAnswer(result);
    if (!opens) return;
    go({ tab: 'Answer' });
    requestAnimationFrame(() => views.current?.scrollIntoView({ block: 'nearest' }));
  };
  const failed = status?.members.map(({ failedUpdates }) => failedUpdates ?? 0) ?? [];
  const errors = cluster.faults.all.length + Math.max(0, ...failed);
  const isReady = client !== null && status !== null && !isHidden;
  return (
    <main class="cluster" hidden={isHidden}>
      <OperationsView
        cluster={cluster}
        row={row}
        onForgetRow={() => setRow(null)}
        onAnswer={showAnswer}
      />
      <div class="card views" ref={views}>
        <nav class="tabs" aria-label="views">
          {TABS.map((name) => (
            <button
              key={name}
              type="button"
              aria-pressed={name === tab}
              onClick={() => go({ tab: name })}
            >
              {name}
              {name === 'Errors' && errors > 0 ? <span class="badge">{errors}</span> : null}
            </button>
          ))}
        </nav>
        {/* A hidden diagram keeps its position and its selection, a hidden answer stays live, and a hidden statement runs on. The other views ask only while they are open. */}
        <DiagramView cluster={cluster} lanes={lanesOf(cluster)} isHidden={tab !== 'Events'} />
        <section class="answer" aria-label="Answer" hidden={tab !== 'Answer'}>
          {answer === null ? (
            <p class="hint">The answer of your next query appears here.</p>
          ) : (
            <AnswerView key={answer.id} cluster={cluster} result={answer} onUse={setRow} />
          )}
        </section>
        {isReady && tab === 'Inside the replicas' ? (
          <InsideView client={client} status={status} starts={cluster.starts} />
        ) : null}
        {isReady && tab === 'Tables' ? (
          <TablesView
            cluster={cluster}
            client={client}
            place={place}
            go={go}
            statement={statement}
            onUse={setRow}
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
function lanesOf({ status, disturbed, isCurrent }: Cluster): Swimlanes {
  const gone = (status?.members ?? [])
    .filter((member) => !isCurrent || ['UNREACHABLE', 'OFFLINE'].includes(member.status.value))
    .map(({ name }) => name);
  const { silent = [], cutOff = [], held = {}, branches = {} } = disturbed ?? {};
  const closed = Object.keys(held).filter((name) => name in branches);
  const lost = goneReplicas(status?.members.map(({ name }) => name) ?? [], disturbed);
  return { gone: [...gone, ...lost, ...closed.flatMap(hostsOf)], silent, cutOff };
}
