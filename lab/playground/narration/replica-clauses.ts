/** Puts the changes inside a replica into words, from its core's traces and two inspections. */

import { nameOf, type Origin } from '../../../src/base/ids.js';
import type { Counts, InspectedRecord, Inspection } from '../../../src/base/inspection.js';
import { labelOf } from '../../../src/client/status/inspection-notes.js';
import { numberOf } from '../../../src/log/record.js';
import { VectorTimestamp } from '../../../src/timestamp/vector-timestamp.js';
import type { Query, Trace, Update } from '../../../src/wire/messages.js';
import { linkIndexOf, REPLICAS } from '../cast.js';
import {
  entryText,
  listOf,
  recordsText,
  timestampText,
  type Vector,
  vectorOf,
  writeTimeText,
} from '../notation.js';
import type { RunningReplica, Scene } from '../scene.js';
import { isFruitless } from '../trips.js';
import { topicAt } from './cargo.js';
import type { Clause, Moment } from './clause.js';

const timestampOf = ({ origins }: Inspection, counts: Counts): VectorTimestamp =>
  VectorTimestamp.of(origins.map((origin, column) => [origin as Origin, counts[column] ?? 0]));

const valueOf = (inspection: Inspection): VectorTimestamp =>
  timestampOf(inspection, inspection.valueTimestamp);

/** Returns the records that `others` lacks. */
const except = (records: readonly InspectedRecord[], others: readonly InspectedRecord[]) =>
  records
    .filter(({ origin, seq }) => !others.some((each) => each.origin === origin && each.seq === seq))
    .toReversed();

export function replicaClauses(
  moment: Moment,
  old: RunningReplica,
  replica: RunningReplica,
): Clause[] {
  const { received, traces } = moment;
  const [before, after] = [old.inspection, replica.inspection];
  const scene = moment.after;
  const moved = [
    vectorOf(scene, 'value timestamp before', valueOf(before)),
    vectorOf(scene, 'value timestamp after', valueOf(after), valueOf(before)),
  ];
  const isReport =
    received?.parcel?.kind === 'heartbeat' || received?.parcel?.kind === 'gossip-acknowledged';
  return [
    ...requestClauses(moment, after),
    ...unreachableClauses(moment, after),
    ...earlyClauses(scene, before, after),
    ...traces.flatMap((trace) => traceClause(moment, trace, valueOf(after), moved) ?? []),
    ...conflictClauses(moment, old, replica),
    ...(isReport ? reportClauses(scene, received.from, before, after) : []),
    ...(moment.situation.features.includes('discarding')
      ? discardClauses(scene, before, after)
      : []),
  ];
}

/** Explains why a request that has just arrived waits, or needs no new record. */
function requestClauses(
  { after: scene, received, traces, sent }: Moment,
  after: Inspection,
): Clause[] {
  const request = received?.parcel;
  if (request?.kind !== 'query' && request?.kind !== 'update') return [];
  const value = valueOf(after);
  if (traces.some(({ event }) => event.endsWith(' waits'))) {
    const missing = request.prev.missingFrom(value);
    const entries = (timestamp: VectorTimestamp): string[] =>
      missing.map(({ origin }) => {
        const seq = timestamp.get(origin);
        return seq === 0
          ? `nothing from ${labelOf(scene, origin)}`
          : entryText(scene, { origin, seq });
      });
    if (missing.length === 0)
      return [
        { text: 'lets the query wait for the entries that a peer has reported', topic: 'fresh' },
      ];
    const [needs, has] = [request.prev, value].map((each) => listOf(entries(each)));
    const name = received?.isAboutCopy === true ? 'request for a copy' : request.kind;
    const other = request.alternative === undefined ? '' : ' (or its alternative)';
    const text = `waits: the ${name} needs ${needs}${other}, and it has ${has}`;
    return [{ text, topic: 'waits', vectors: comparison(scene, request, value) }];
  }
  const isAccepted = traces.some(({ event }) => event.startsWith('accepted '));
  if (
    request.kind === 'update' &&
    !isAccepted &&
    sent.some(({ parcel }) => parcel?.kind === 'acknowledged')
  )
    return [{ text: 'knows this id already', topic: 'duplicate' }];
  return [];
}

/** Explains an empty answer to a fetch, if no replica in reach has a record that a request waits for. */
function unreachableClauses({ host, received, after: scene }: Moment, after: Inspection): Clause[] {
  const obstacle = after.requests.items[0]?.obstacle;
  if (received?.isRoutine !== false || !isFruitless(received.parcel)) return [];
  const [range] = obstacle?.kind === 'dependencies' ? obstacle.forms.flat() : [];
  if (range === undefined) return [];
  const origin = range.origin as Origin;
  const linkTo = (to: string) => scene.links[linkIndexOf({ from: host, to })];
  const holders = REPLICAS.filter((peer) => peer in scene.replicas).filter((peer) => {
    const inside = scene.replicas[peer]?.inspection;
    if (inside === undefined) return peer === nameOf(origin);
    return peer !== host && timestampOf(inside, inside.replicaTimestamp).get(origin) >= range.to;
  });
  if (holders.some((peer) => scene.replicas[peer] !== null && linkTo(peer) === 'open')) return [];
  const reasons = holders.map((peer) =>
    scene.replicas[peer] === null ? `${peer} is down` : `its link to ${peer} is ${linkTo(peer)}`,
  );
  if (reasons.length === 0) return [];
  if (scene.gossip === 'off') reasons.push('gossip is off');
  const text = `reaches no replica that has ${entryText(scene, { origin, seq: range.to })}: ${listOf(reasons)}`;
  return [{ text, topic: 'unreachable' }];
}

/** The second row names the same updates by their other records. The replica needs to cover only one row (rule A7). */
function comparison(
  scene: Scene,
  request: Pick<Query | Update, 'kind' | 'prev' | 'alternative'>,
  value: VectorTimestamp,
): Vector[] {
  const { kind, prev, alternative } = request;
  return [
    vectorOf(scene, `prev of the ${kind}`, prev, value),
    ...(alternative === undefined
      ? []
      : [vectorOf(scene, 'or its alternative', alternative, value)]),
    vectorOf(scene, 'value timestamp', value),
  ];
}

function earlyClauses(scene: Scene, before: Inspection, after: Inspection): Clause[] {
  const [record] = except(after.early.items, before.early.items);
  if (record === undefined) return [];
  const name = entryText(scene, record);
  if (record.obstacle?.kind !== 'dependencies')
    return [
      {
        text: `holds ${name} back until the update’s body comes with the other record`,
        topic: 'second',
      },
    ];
  const missing = record.obstacle.forms
    .flat()
    .map(({ origin, to }) => entryText(scene, { origin, seq: to }));
  const vectors = [
    vectorOf(scene, `${name} depends on`, timestampOf(after, record.prev), valueOf(after)),
    vectorOf(scene, 'value timestamp', valueOf(after)),
  ];
  return [{ text: `holds ${name} back until it has ${listOf(missing)}`, topic: 'early', vectors }];
}

/** Explains which write to the show's hour wins, if the replica has executed a write and had a value before. */
function conflictClauses(
  { traces }: Moment,
  old: RunningReplica,
  { show }: RunningReplica,
): Clause[] {
  if (old.show === null || show === null) return [];
  if (!traces.some(({ event }) => event === 'executed schedule')) return [];
  const remark = `It ${show === old.show ? 'keeps' : 'changes to'} ${show.hour} pm, whose write time ${writeTimeText(show.stamp)} is the latest`;
  return [{ text: '', remark, topic: 'conflict' }];
}

/** `value` is the value timestamp after the step. Unlike the trace, it has the columns that the replica has closed. */
function traceClause(
  moment: Moment,
  trace: Trace,
  value: VectorTimestamp,
  moved: readonly Vector[],
): Clause | null {
  const { event, id, detail, before = VectorTimestamp.zero, after = before } = trace;
  const scene = moment.after;
  const [range] = after.missingFrom(before);
  const record =
    range === undefined ? '' : entryText(scene, { origin: range.origin, seq: range.to });
  switch (event) {
    case 'accepted rate':
    case 'accepted schedule': {
      const vectors = [
        vectorOf(scene, 'prev of the update', before),
        vectorOf(scene, `timestamp of ${record}`, after, before),
      ];
      // An update that has waited is accepted in the step of another message.
      const update =
        moment.received?.parcel?.kind === 'update' && numberOf(moment.received.parcel) === id
          ? 'it'
          : `update ${id}`;
      return {
        text: `accepts ${update} as record ${record}`,
        plain: `accepts ${update}`,
        topic: 'accepts',
        vectors,
      };
    }
    case 'executed rate':
    case 'executed schedule':
      return { text: `executes update ${id}`, topic: 'executes', vectors: moved };
    case 'merged second record':
      return {
        text: `counts ${record} without executing ${id} again`,
        topic: 'second',
        vectors: moved,
      };
    case 'query ratings': {
      // A replica that only reports for a fresh read does not run the query.
      if (detail !== undefined) return null;
      const query = moment.received?.parcel;
      const isFirstForm = before.leq(value);
      const text = `finds that its value timestamp covers ${isFirstForm ? '' : 'the alternative to '}the query’s prev`;
      if (query?.kind === 'query')
        return { text, plain: '', topic: 'answers', vectors: comparison(scene, query, value) };
      const vectors = isFirstForm
        ? comparison(scene, { kind: 'query', prev: before }, value)
        : moved;
      return { text, topic: 'resumes', vectors };
    }
    case 'ordered take':
      return { text: `orders update ${id} as ${detail?.replace(',', ' of')}`, topic: 'sale' };
    case 'executed take':
      return { text: `executes update ${id}`, topic: 'sale', vectors: moved };
    case 'committed': {
      const seq = Number(/\d+/.exec(detail ?? ''));
      return { text: `commits up to entry ${seq}`, topic: topicAt(moment, seq) };
    }
    case 'is primary':
      return { text: `becomes the primary of ${detail}`, topic: 'elected' };
    case 'stepped down':
      return { text: 'stops being the primary', topic: 'deposed' };
    default:
      return null;
  }
}

function reportClauses(
  scene: Scene,
  peer: string,
  before: Inspection,
  after: Inspection,
): Clause[] {
  const rowOf = (inspection: Inspection): VectorTimestamp =>
    timestampOf(inspection, inspection.table.find(({ name }) => name === peer)?.timestamp ?? []);
  const [old, row] = [rowOf(before), rowOf(after)];
  if (row.leq(old)) return [];
  const vectors = [
    vectorOf(scene, `row ${peer} before`, old),
    vectorOf(scene, `row ${peer} after`, row, old),
  ];
  return [{ text: `notes that ${peer} has ${timestampText(scene, row)}`, topic: 'table', vectors }];
}

/** Marks the counts in which a peer is behind this replica. */
function tableOf(scene: Scene, inspection: Inspection): Vector[] {
  const value = valueOf(inspection);
  const rows = inspection.table.map(({ name, timestamp }) => {
    const row = timestampOf(inspection, timestamp);
    const { marked } = vectorOf(scene, name, value, row);
    return { ...vectorOf(scene, `${name} has reported`, row), marked };
  });
  return [vectorOf(scene, 'value timestamp', value), ...rows];
}

/** Names the records that a snapshot cannot free, because some peers have not reported them. */
export function snapshotClause(scene: Scene, inspection: Inspection): Clause {
  const kept = inspection.log.items
    .filter(({ obstacle }) => obstacle?.kind === 'peers')
    .toReversed();
  if (kept.length === 0) return { text: 'saves a snapshot', topic: 'snapshot' };
  const peers = new Set(
    kept.flatMap(({ obstacle }) => (obstacle?.kind === 'peers' ? obstacle.names : [])),
  );
  const text = `saves a snapshot, but keeps ${recordsText(scene, kept)}, which ${listOf([...peers].sort())} may lack`;
  return { text, topic: 'table', vectors: tableOf(scene, inspection) };
}

function discardClauses(scene: Scene, before: Inspection, after: Inspection): Clause[] {
  const discardableIn = ({ log }: Inspection) =>
    log.items.filter(({ status }) => status === 'discardable');
  const grown = except(after.log.items, before.log.items).length;
  const goneCount = before.log.total + grown - after.log.total;
  const freed = except(discardableIn(after), discardableIn(before));
  const vectors = tableOf(scene, after);
  if (goneCount > 0) {
    const gone = except(before.log.items, after.log.items);
    const names = gone.length === goneCount ? recordsText(scene, gone) : `${goneCount} records`;
    return [{ text: `discards ${names}`, topic: 'discards', vectors }];
  }
  if (freed.length === 0) return [];
  const text = `may discard ${recordsText(scene, freed)}`;
  return [{ text, topic: 'discardable', vectors }];
}
