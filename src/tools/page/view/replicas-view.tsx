/** Shows the status of each replica, with controls to change it. */

import { useEffect, useRef, useState } from 'preact/hooks';
import { thrownText } from '../../../base/errors.js';
import type { Disturbed, MemberStatus, PlainTimestamp } from '../../../browser.js';
import { STATUS_MEANINGS, statusOf } from '../../../client/status/member-notes.js';
import { warningsOf } from '../../../client/status/warnings.js';
import { executedBy } from '../starts.js';
import { BranchesView } from './branches-view.js';
import { GONE_MEANING, goneReplicas } from '../../cluster/gone.js';
import { Buttons } from './buttons.js';
import type { Cluster } from './cluster.js';
import { describeRoundTrip, type Site, sitesOf } from './sites.js';
import { Problems } from './problems.js';
import { WarningsView } from './warnings-view.js';

const STATUSES = ['auto', 'ACTIVE', 'OVERLOADED', 'OFFLINE', 'random'] as const;

/** The faults that the page can inject if a launcher started the cluster. */
const FAULTS = [
  ['kill', 'Kill', 'ends the process at once (kill -9); the launcher restarts it'],
  ['pause', 'Pause', 'freezes the process; its connections stay open'],
  ['stop', 'Stop', 'shuts the process down until you start it'],
] as const;

interface ReplicasProps {
  readonly cluster: Cluster;
  readonly isOpen: boolean;
  readonly onToggle: () => void;
}

/** The folded panel still shows the warnings, and each replica's status. */
export function ReplicasView({ cluster, isOpen, onToggle }: ReplicasProps) {
  const { status, disturbed, isCurrent } = cluster;
  const warnings = status === null || !isCurrent ? [] : warningsOf(status);
  const isDiverged = warnings.some(({ kind }) => kind === 'divergence');
  const gone = goneReplicas(status?.members.map(({ name }) => name) ?? [], disturbed);
  const alike = status?.branches === undefined ? 'All' : 'All voting members';
  return (
    <section class="card replicas" aria-label="Replicas">
      <WarningsView warnings={warnings} disturbed={disturbed} />
      <header>
        <h2>
          <button type="button" aria-expanded={isOpen} onClick={onToggle}>
            Replicas
          </button>
        </h2>
        {!isOpen &&
          status?.members.map((member) => (
            <Status cluster={cluster} member={member} prefix={`${member.name} `} />
          ))}
        {gone.map((name) => (
          <span key={name} class="status unreachable" title={GONE_MEANING} data-gone={name}>
            {name} gone
          </span>
        ))}
        <p class="hint">
          {isCurrent && cluster.areAlike === true && !isDiverged
            ? `${alike} have the same state.`
            : ''}
        </p>
        {isOpen && isCurrent && <AddReplica cluster={cluster} />}
        {isOpen && isCurrent && disturbed !== null && <GossipSwitch cluster={cluster} />}
      </header>
      <div class="sites" hidden={!isOpen}>
        {sitesOf(cluster).map((site) => (
          <SiteView key={site.zone} cluster={cluster} site={site} />
        ))}
      </div>
      {isOpen && isCurrent && <BranchesView cluster={cluster} />}
    </section>
  );
}

/** A front end cannot tell why a replica is unreachable. Only the launcher knows. */
function faultOf({ name, status }: MemberStatus, disturbed: Disturbed | null): string | null {
  if (status.value !== 'UNREACHABLE' || disturbed === null) return null;
  const held = disturbed.held[name];
  if (held !== undefined) return held === 'pause' ? 'PAUSED' : 'STOPPED';
  if (disturbed.starting?.includes(name)) return 'RESTARTING';
  return disturbed.cutOff.includes(name) ? 'CUT OFF' : null;
}

function Status({
  cluster,
  member,
  prefix = '',
}: {
  cluster: Cluster;
  member: MemberStatus;
  prefix?: string;
}) {
  const { isCurrent, disturbed } = cluster;
  if (!isCurrent) return <span class="status unknown">{prefix}UNKNOWN</span>;
  const fault = faultOf(member, disturbed);
  return (
    <span
      class={`status ${member.status.value.toLowerCase()}`}
      title={fault === null ? undefined : 'The other processes only see it as UNREACHABLE.'}
    >
      {prefix + (fault ?? statusOf(member))}
    </span>
  );
}

function SiteView({ cluster, site }: { cluster: Cluster; site: Site }) {
  const { zone, members, frontends } = site;
  const { regions = {}, cutOff = [] } = cluster.disturbed ?? {};
  const launched = Object.keys(regions).filter((name) => regions[name] === zone);
  const isCutOff = launched.length > 0 && launched.every((name) => cutOff.includes(name));
  return (
    <div class={zone === '' ? '' : `site ${isCutOff ? 'cut-off' : ''}`} data-zone={zone}>
      {zone === '' ? null : (
        <div class="head">
          <h3>{zone}</h3>
          <span class="hint" title="from the front end of this page">
            {describeRoundTrip(site)}
          </span>
          {launched.length === 0 || !cluster.isCurrent ? null : (
            <div class="buttons">
              <button
                type="button"
                class={isCutOff ? 'on' : ''}
                onClick={() =>
                  void cluster
                    .control(zone, isCutOff ? 'connect' : 'cut-off')
                    .then(cluster.look, cluster.look)
                }
              >
                {isCutOff ? 'Connect region' : 'Cut off region'}
              </button>
            </div>
          )}
        </div>
      )}
      <ul>
        {members.map((member) => (
          <ReplicaView key={member.name} cluster={cluster} member={member} />
        ))}
      </ul>
      {cluster.disturbed === null && zone === '' ? null : (
        <ul class="frontends" aria-label="Front ends">
          {frontends.map(({ name, address }) => (
            <li key={name} data-frontend={name}>
              <div class="head">
                <b>{name}</b>
                {address === null ? null : <a href={`http://${address}/`}>{address}</a>}
              </div>
              <Buttons cluster={cluster} name={name} switches={['cutOff']} />
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}

function AddReplica({ cluster }: { cluster: Cluster }) {
  const [problem, setProblem] = useState<string | null>(null);
  const { freeNames = [], starting = [] } = cluster.disturbed ?? {};
  // The launcher does not know the replicas that were started by hand, and would replace one of the same name.
  const isNew = (name: string) => cluster.status?.members.every((member) => member.name !== name);
  const addable = freeNames.find(isNew);
  const joining = starting.filter(isNew);
  if (joining.length > 0) return <small role="status">Starting {joining.join(', ')} …</small>;
  if (addable === undefined) return null;
  const hasPrimary = cluster.status?.view != null;
  const add = (): Promise<void> =>
    cluster
      .control(addable, 'start')
      .then(() => null, thrownText)
      .then(setProblem)
      .then(cluster.look);
  return (
    <>
      <Problems texts={[problem]} />
      <button
        type="button"
        disabled={!hasPrimary}
        title={
          hasPrimary
            ? `starts ${addable}, which copies the data and joins`
            : 'a new member needs a primary'
        }
        onClick={() => void add()}
      >
        Add a replica
      </button>
    </>
  );
}

/** Switches gossip on or off for all replicas that the launcher has started. */
function GossipSwitch({ cluster }: { cluster: Cluster }) {
  const { status, disturbed } = cluster;
  const names = (status?.members ?? [])
    .map(({ name }) => name)
    .filter((name) => cluster.controls(name));
  const isOff = names.length > 0 && names.every((name) => disturbed?.silent.includes(name));
  const action = isOff ? 'gossip-on' : 'gossip-off';
  const change = async (): Promise<void> => {
    for (const name of names) await cluster.control(name, action);
    await cluster.look();
  };
  return (
    <button
      type="button"
      class={isOff ? 'on' : ''}
      onClick={() => void change().catch(cluster.look)}
    >
      Switch gossip {isOff ? 'on' : 'off'}
    </button>
  );
}

function ReplicaView({ cluster, member }: { cluster: Cluster; member: MemberStatus }) {
  const { name, status, role, lagRecords } = member;
  const executed = executedBy(member);
  const [problem, setProblem] = useState<string | null>(null);
  const attempt = async (action: () => Promise<unknown>): Promise<void> => {
    try {
      await action();
      setProblem(null);
    } catch (error) {
      setProblem(error instanceof Error ? error.message : String(error));
    }
    await cluster.look();
  };
  const isGone = !cluster.isCurrent || status.value === 'UNREACHABLE';
  const chosen = status.source === 'hand' ? status.value : status.source;
  const setting = STATUSES.find((each) => each === chosen) ?? 'auto';
  return (
    <li class={isGone || status.value === 'OFFLINE' ? 'gone' : ''} data-replica={name}>
      <div class="head">
        <b>{name}</b>
        {role === 'primary' && !isGone ? <span class="badge">primary</span> : null}
        <Status cluster={cluster} member={member} />
        <span class="lag" title="records that another replica holds, and this replica lacks">
          {lagRecords === null || lagRecords === 0 ? '' : `${lagRecords} behind`}
        </span>
      </div>
      {executed === null ? (
        <p class="timestamp">no timestamp</p>
      ) : (
        <Timestamp cluster={cluster} executed={executed} />
      )}
      {setting === 'auto' ? null : <p class="hint">{STATUS_MEANINGS[setting]}</p>}
      {cluster.disturbed === null || cluster.controls(name) ? null : (
        <p class="hint">Started outside hearsay up.</p>
      )}
      <div class="faults">
        <Buttons cluster={cluster} name={name} breaks={FAULTS} switches={['cutOff', 'silent']} />
        <select
          aria-label={`status of ${name}`}
          title={STATUS_MEANINGS[setting]}
          disabled={isGone || cluster.isLogRefused || cluster.status?.branch !== undefined}
          value={setting}
          onChange={(event) => {
            const value = event.currentTarget.value as (typeof STATUSES)[number];
            void attempt(async () => cluster.client?.setStatus(name, value));
          }}
        >
          {STATUSES.map((value) => (
            <option value={value} title={STATUS_MEANINGS[value]}>
              status: {value.toLowerCase()}
            </option>
          ))}
        </select>
      </div>
      {problem === null ? null : <p class="problem">{problem}</p>}
    </li>
  );
}

/** Shows a vector timestamp with the columns of all replicas, and highlights the entries that just changed. */
function Timestamp({ cluster, executed }: { cluster: Cluster; executed: PlainTimestamp }) {
  const { starts, status } = cluster;
  const entries = cluster.shortened(executed);
  const columns = starts.columnsOf(
    (status?.members ?? [])
      .flatMap((member) => Object.entries(cluster.shortened(executedBy(member) ?? {})))
      .flatMap(([origin, count]) => (count > 0 ? [origin] : [])),
  );
  const before = useRef(entries);
  const last = before.current;
  useEffect(() => {
    before.current = entries;
  });
  if (columns.length === 0) return <p class="timestamp">no updates yet</p>;
  return (
    <p
      class="timestamp"
      title="value timestamp: how many records of each replica this replica has executed. A replica counts anew after each start, and rm-1~2 is the second start of rm-1 that this page knows."
    >
      {columns.map((origin) => (
        <span
          key={`${origin} ${entries[origin]}`}
          title={origin}
          class={last[origin] === entries[origin] ? '' : 'moved'}
        >
          {starts.labelOf(origin)}:{entries[origin] ?? 0}
        </span>
      ))}
    </p>
  );
}
