/**
 * Messages of every kind for property tests. A kind without an arbitrary does not compile. Fields that
 * may be absent are so now and then.
 */

import * as fc from 'fast-check';
import type {
  Message,
  MessageKind,
  MessageOf,
  Outcome,
  TraceEvent,
} from '../../src/wire/messages.js';
import { anOrigin, aTimestamp } from '../timestamp/arbitraries.js';
import {
  aBallot,
  aConfiguration,
  aFinal,
  aForcedOutcome,
  anEntry,
  aRecord,
  anOffer,
  aPublicKeyOrNull,
  aStamp,
  aStanding,
  aTip,
  code,
  digest,
  json,
  memberId,
  name,
  positive,
  session,
  someArguments,
  text,
  timeoutMs,
  whole,
} from './field-arbitraries.js';
import { addresses, boot, hello } from './hello-arbitraries.js';

const requestId = whole;

const anOutcome: fc.Arbitrary<Outcome> = fc.oneof(
  fc.record({ kind: fc.constant('value' as const), value: json }),
  fc.record({ kind: fc.constantFrom('holds' as const, 'executed' as const) }),
  fc.record({ kind: fc.constant('postponed' as const), value: whole }),
  fc.record({
    kind: fc.constantFrom('refused' as const, 'denied' as const, 'missing' as const),
    message: text,
  }),
  fc.record({
    kind: fc.constant('missing' as const),
    message: text,
    issues: fc.constant([{ path: ['board'], message: 'does not exist' }]),
  }),
);

const someClaims = fc.record(
  { claims: text, isBeforeLookup: fc.boolean() },
  { requiredKeys: ['claims'] },
);

const counts = fc.dictionary(anOrigin, whole, { noNullPrototype: true });

const anEvent = fc.record(
  {
    at: whole,
    host: text,
    event: text,
    id: text,
    from: text,
    to: text,
    before: counts,
    after: counts,
    detail: text,
  },
  { requiredKeys: ['at', 'host', 'event'], noNullPrototype: true },
) as fc.Arbitrary<TraceEvent>;

const aRange = fc.record({ origin: anOrigin, from: positive, to: positive });
const records = fc.array(aRecord, { maxLength: 8 });
const entries = fc.array(anEntry, { maxLength: 8 });
const updateMark = fc.record({ session, n: positive, digest, position: whole });
const filePiece = { offset: whole, length: whole, content: fc.uint8Array() };
const counted = fc.boolean();

/** A field that may be absent. */
const maybe = <Value>(present: fc.Arbitrary<Value>): fc.Arbitrary<Value | undefined> =>
  fc.option(present, { nil: undefined });

function of<Kind extends MessageKind>(
  kind: Kind,
  fields: {
    readonly [Key in keyof Omit<MessageOf<Kind>, 'kind'>]-?: fc.Arbitrary<
      MessageOf<Kind>[Key] | undefined
    >;
  },
): fc.Arbitrary<MessageOf<Kind>> {
  const all = fc.record({ ...fields, kind: fc.constant(kind) }).map((message) => {
    const present = Object.entries(message).filter(([, value]) => value !== undefined);
    return Object.fromEntries(present);
  });
  return all as unknown as fc.Arbitrary<MessageOf<Kind>>;
}

const receipts = fc.record({
  sinceMs: whole,
  horizonMs: whole,
  forcedHorizonMs: whole,
  members: whole,
  updates: fc.array(
    fc.record({
      kind: fc.constantFrom('executed', 'absent', 'unknown'),
      result: fc.constantFrom(
        null,
        { kind: 'value', value: 1 },
        { kind: 'refused', message: 'no' },
      ),
      copies: whole,
    }),
    { maxLength: 3 },
  ),
});

const branchHealth = fc.record({
  disk: fc.constantFrom('ok', 'low', 'full'),
  clockAheadMs: fc.integer(),
  lostUpdates: whole,
  unsettledUpdates: whole,
  failedUpdates: whole,
});

const made = maybe(
  fc.record(
    { args: someArguments, writes: text, needs: fc.array(whole), needsAt: aStamp },
    { requiredKeys: [] },
  ),
);
const trial = maybe(
  fc.record(
    {
      calledAtMs: fc.nat(),
      isAfterRead: fc.boolean(),
      sent: fc.record({ args: someArguments }, { requiredKeys: [] }),
      parsedBy: fc.constant('build'),
      defaults: fc.record({ parsed: someArguments, reparsed: someArguments }, { requiredKeys: [] }),
      claims: fc.constant('{}'),
    },
    { requiredKeys: [] },
  ),
);
const cause = maybe(fc.constantFrom('missing-row', 'causal-read', 'other-ordering', 'rollout'));
const issues = maybe(fc.constant([{ path: ['items', 0], message: 'is required' }]));

export const MESSAGES: { readonly [Kind in MessageKind]: fc.Arbitrary<MessageOf<Kind>> } = {
  hello,
  rejected: of('rejected', { code, message: text }),
  'client-update': of('client-update', {
    requestId,
    session,
    n: positive,
    answered: whole,
    attempt: positive,
    stamp: aStamp,
    prev: aTimestamp,
    alternative: maybe(aTimestamp),
    operation: text,
    args: someArguments,
    user: text,
    minCopies: fc.nat({ max: 2 }),
    durability: maybe(fc.constantFrom('one-copy', 'two-zones')),
    follows: maybe(positive),
    isStored: maybe(fc.boolean()),
    calledAtMs: maybe(fc.nat()),
    timeoutMs,
  }),
  'client-query': of('client-query', {
    replica: maybe(name),
    acceptsOneCopy: maybe(fc.boolean()),
    requestId,
    session,
    prev: aTimestamp,
    alternative: maybe(aTimestamp),
    consistency: fc.constantFrom('causal', 'fresh', 'auto'),
    operation: text,
    args: someArguments,
    user: text,
    timeoutMs,
    watch: maybe(
      fc.record(
        { id: whole, waitedMs: whole, base: fc.string({ maxLength: 32 }) },
        { requiredKeys: ['id', 'waitedMs'] },
      ),
    ),
    tracks: maybe(session),
    seeks: maybe(fc.array(fc.record({ session, n: positive }), { maxLength: 3 })),
  }),
  updated: of('updated', {
    requestId,
    copies: whole,
    timestamp: aTimestamp,
    alternative: maybe(aTimestamp),
    latest: aStamp,
    result: json,
    repeated: maybe(fc.boolean()),
    written: maybe(text),
  }),
  answered: of('answered', {
    requestId,
    guarantee: fc.constantFrom('causal', 'fresh'),
    timestamp: aTimestamp,
    latest: aStamp,
    value: json,
    includes: maybe(whole),
    claimsDigest: maybe(fc.string()),
    digest: maybe(fc.stringMatching(/^[0-9a-f]{32}$/)),
    difference: maybe(fc.string()),
    found: maybe(fc.array(fc.boolean(), { maxLength: 3 })),
    receipts: maybe(receipts),
  }),
  failed: of('failed', {
    suitsOtherBuild: maybe(fc.boolean()),
    isFinal: maybe(fc.boolean()),
    requestId,
    code,
    message: text,
    definite: fc.boolean(),
    timestamp: maybe(aTimestamp),
    issues,
  }),
  'client-lookup': of('client-lookup', {
    requestId,
    operation: text,
    args: someArguments,
    user: text,
    timeoutMs,
  }),
  'looked-up': of('looked-up', { requestId, args: someArguments }),
  restamp: of('restamp', {
    requestId,
    stamp: aStamp,
    latest: aStamp,
    clockMs: maybe(whole),
  }),
  'get-time': of('get-time', { requestId, user: text, isForced: maybe(fc.boolean()) }),
  time: of('time', { requestId, latest: aStamp, clockMs: whole }),
  applied: of('applied', { latest: aStamp }),
  'status-request': of('status-request', { requestId, hash: fc.boolean() }),
  'status-report': of('status-report', { requestId, report: json }),
  'set-status': of('set-status', {
    requestId,
    name,
    value: fc.constantFrom('ACTIVE', 'OVERLOADED', 'OFFLINE', 'random', 'auto'),
  }),
  control: of('control', {
    requestId,
    name,
    action: fc.constantFrom(
      'look',
      'kill',
      'pause',
      'resume',
      'gossip-off',
      'cut-off',
      'connect',
      'crash',
    ),
  }),
  watch: of('watch', { on: fc.boolean() }),
  'watch-frontends': of('watch-frontends', { names: fc.array(name, { maxLength: 4 }) }),
  'answer-changed': of('answer-changed', { id: whole }),
  unwatch: of('unwatch', { id: whole }),
  'follow-ranges': of('follow-ranges', {
    serial: positive,
    replaces: fc.boolean(),
    add: fc.array(text, { maxLength: 4 }),
    drop: fc.array(text, { maxLength: 4 }),
  }),
  'ranges-changed': of('ranges-changed', {
    serial: positive,
    names: fc.array(text, { maxLength: 4 }),
    timestamp: fc.option(aTimestamp),
  }),
  'token-expiring': of('token-expiring', {}),
  quiet: of('quiet', { quietMs: fc.nat() }),
  'renew-token': of('renew-token', { token: fc.string() }),
  events: of('events', { events: fc.array(anEvent, { maxLength: 4 }) }),
  update: of('update', {
    made,
    trial,
    requestId,
    session,
    n: positive,
    answered: whole,
    stamp: aStamp,
    prev: aTimestamp,
    alternative: maybe(aTimestamp),
    operation: text,
    args: someArguments,
    user: text,
    timeoutMs,
    holders: fc.array(name, { maxLength: 3 }),
    repeats: maybe(text),
    follows: maybe(positive),
    more: maybe(fc.array(anOffer, { maxLength: 2 })),
    isStored: maybe(fc.boolean()),
    isPaired: maybe(fc.boolean()),
  }),
  acknowledged: of('acknowledged', {
    failure: maybe(fc.string()),
    except: maybe(fc.array(whole, { maxLength: 2 })),
    isUnexecuted: maybe(fc.boolean()),
    requestId,
    timestamp: aTimestamp,
    epoch: whole,
    latest: aStamp,
  }),
  query: of('query', {
    made,
    toParse: maybe(fc.record({ stamp: aStamp, hasPeers: fc.boolean() })),
    trial,
    requestId,
    prev: aTimestamp,
    alternative: maybe(aTimestamp),
    collect: fc.boolean(),
    tip: maybe(aTip),
    precondition: fc.option(fc.record({ session, n: positive })),
    operation: text,
    args: someArguments,
    user: text,
    timeoutMs,
    wantsTables: maybe(fc.boolean()),
    executor: maybe(name),
    isLong: maybe(fc.boolean()),
    reportsOnly: maybe(fc.boolean()),
    burst: maybe(
      fc.record({
        stamp: aStamp,
        followers: fc.array(
          fc.record({
            n: positive,
            stamp: aStamp,
            operation: text,
            args: someArguments,
            user: text,
            caller: someClaims,
          }),
          { maxLength: 3 },
        ),
      }),
    ),
    caller: maybe(someClaims),
    tracks: maybe(session),
    seeks: maybe(fc.array(fc.record({ session, n: positive }), { maxLength: 3 })),
    calls: maybe(
      fc.array(
        fc.record(
          {
            precondition: fc.option(fc.record({ session, n: positive })),
            operation: text,
            args: someArguments,
            user: text,
            caller: someClaims,
            wantsTables: fc.boolean(),
            tracks: session,
          },
          { requiredKeys: ['precondition', 'operation', 'args', 'user'] },
        ),
        { maxLength: 3 },
      ),
    ),
  }),
  answer: of('answer', {
    wasForced: maybe(fc.boolean()),
    cleared: maybe(whole),
    found: maybe(fc.array(fc.boolean(), { maxLength: 3 })),
    receipts: maybe(receipts),
    includes: maybe(whole),
    requestId,
    valueTimestamp: aTimestamp,
    replicaTimestamp: aTimestamp,
    counted,
    epoch: whole,
    tip: aTip,
    executedView: aBallot,
    latest: aStamp,
    outcome: anOutcome,
    unshared: maybe(aTimestamp),
    digest: maybe(text),
    committed: maybe(whole),
    tables: maybe(fc.array(text, { maxLength: 3 })),
    details: maybe(
      fc.array(
        fc.record(
          { tables: fc.array(text, { maxLength: 3 }), includes: whole, sameAs: whole },
          { requiredKeys: [] },
        ),
        { maxLength: 3 },
      ),
    ),
    outcomes: maybe(
      fc.array(
        fc.oneof(
          anOutcome,
          fc.record({ kind: fc.constant('declined' as const), code, message: text }),
        ),
        { maxLength: 3 },
      ),
    ),
  }),
  collected: of('collected', {
    standsByAt: maybe(aTimestamp),
    committed: maybe(whole),
    requestId,
    replicaTimestamp: aTimestamp,
    counted,
    epoch: whole,
    tip: aTip,
  }),
  declined: of('declined', { requestId, code, message: text, issues, cause }),
  cancel: of('cancel', { requestIds: fc.array(requestId, { maxLength: 20 }) }),
  'forced-answered': of('forced-answered', {
    requestId,
    outcome: aForcedOutcome,
    timestamp: aTimestamp,
    copies: whole,
    latest: aStamp,
    heldAs: aTimestamp,
  }),
  heartbeat: of('heartbeat', {
    status: fc.record({
      value: fc.constantFrom('ACTIVE', 'OVERLOADED', 'OFFLINE'),
      source: fc.constantFrom('auto', 'hand', 'random'),
    }),
    counted,
    replicaTimestamp: aTimestamp,
    standing: aStanding,
    epoch: whole,
    wallMs: whole,
    floorMs: whole,
    promises: whole,
    isLogOverflowing: fc.boolean(),
    absentLaggard: name,
    confirmedSeq: whole,
    branch: maybe(
      fc.record({ isRelay: fc.boolean(), isStartGranted: fc.boolean(), isOutdated: fc.boolean() }),
    ),
    branches: maybe(fc.record({ held: aTimestamp, floorMs: whole })),
    allowsBatches: maybe(fc.boolean()),
  }),
  gossip: of('gossip', {
    serial: whole,
    replicaTimestamp: aTimestamp,
    epoch: whole,
    records,
    needsNoAcknowledgement: maybe(fc.boolean()),
    entries: maybe(entries),
  }),
  'gossip-acknowledged': of('gossip-acknowledged', { serial: whole, replicaTimestamp: aTimestamp }),
  fetch: of('fetch', {
    serial: whole,
    ranges: fc.array(aRange, { maxLength: 5 }),
    isPull: fc.boolean(),
    held: maybe(aTimestamp),
  }),
  offer: of('offer', { upTo: aTimestamp }),
  pulling: of('pulling', { upTo: aTimestamp }),
  slice: of('slice', {
    serial: whole,
    index: whole,
    isLast: fc.boolean(),
    isDeflated: fc.boolean(),
    hasMore: fc.boolean(),
    bytes: fc.uint8Array({ maxLength: 40 }),
  }),
  mark: of('mark', { serial: whole }),
  receipt: of('receipt', { serial: whole }),
  'in-transit': of('in-transit', {}),
  fetched: of('fetched', {
    serial: whole,
    replicaTimestamp: aTimestamp,
    epoch: whole,
    records,
    entries,
    compacted: fc.record({ records: aTimestamp, after: aTimestamp }),
  }),

  'wider-tables': of('wider-tables', { tables: fc.array(fc.constantFrom('sales', "stock'")) }),
  signatures: of('signatures', { known: fc.constant({ signatures: [], replicas: [] }) }),
  forward: of('forward', {
    sent: maybe(digest),
    trial,
    session,
    n: positive,
    answered: whole,
    stamp: aStamp,
    prev: aTimestamp,
    alternative: maybe(aTimestamp),
    operation: text,
    args: someArguments,
    user: text,
    timeoutMs,
    wallMs: whole,
    hops: fc.integer({ min: 1, max: 2 }),
  }),
  forwarded: of('forwarded', {
    session,
    n: positive,
    digest,
    outcome: fc.oneof(
      fc.record({ of: aForcedOutcome, timestamp: aTimestamp, copies: whole, latest: aStamp }),
      fc.record({ code, message: text }),
    ),
    cause,
  }),
  'pre-vote': of('pre-vote', { round: whole, lnv: aBallot, op: whole }),
  vote: of('vote', {
    round: whole,
    view: aBallot,
    lnv: aBallot,
    op: whole,
    handover: fc.boolean(),
  }),
  'vote-answered': of('vote-answered', {
    to: fc.constantFrom('pre-vote', 'vote'),
    round: whole,
    granted: fc.boolean(),
    isBehind: fc.boolean(),
    view: aBallot,
  }),
  prepare: of('prepare', { view: aBallot, after: whole, entries, op: whole, commit: whole }),
  'prepare-ok': of('prepare-ok', { view: aBallot, op: fc.option(whole) }),
  nack: of('nack', { view: aBallot }),
  'get-state': of('get-state', { after: whole, takeOver: fc.boolean() }),
  state: of('state', {
    after: whole,
    takeOver: fc.boolean(),
    isPrimary: fc.boolean(),
    lnv: aBallot,
    op: whole,
    commit: whole,
    entries,
  }),
  handover: of('handover', { view: aBallot }),

  configuration: of('configuration', {
    configuration: aConfiguration,
    cut: fc.option(aTimestamp),
    frontends: addresses,
    standsIn: fc.constantFrom('idle', 'needed'),
    frontendProtocol: positive,
  }),
  frozen: of('frozen', { epoch: positive, replicaTimestamp: aTimestamp }),
  'claim-granted': of('claim-granted', { boot }),
  'claim-refused': of('claim-refused', {
    reason: fc.constantFrom('rolled-back', 'duplicate', 'superseded'),
    detail: text,
  }),
  retired: of('retired', {
    id: memberId,
    epoch: positive,
    isSettled: fc.boolean(),
    finals: fc.array(aFinal, { maxLength: 4 }),
    isAwaited: fc.boolean(),
  }),
  unsettled: of('unsettled', {
    requestId,
    name,
    action: fc.constantFrom('list', 'resubmit', 'discard'),
    ids: fc.array(text, { maxLength: 3 }),
    from: whole,
  }),
  recover: of('recover', {
    requestId,
    plan: text,
    survivors: fc.array(name, { maxLength: 3 }),
    lost: fc.array(name, { maxLength: 3 }),
    abort: fc.boolean(),
  }),
  'recover-halt': of('recover-halt', { plan: text }),
  'recover-halted': of('recover-halted', {
    plan: text,
    replicaTimestamp: aTimestamp,
    lnv: aBallot,
    op: whole,
    commit: whole,
  }),
  'recover-release': of('recover-release', { plan: text }),
  'get-snapshot': of('get-snapshot', {
    resume: fc.option(fc.record({ hash: digest, offset: whole })),
    isStreamed: fc.boolean(),
  }),
  'not-serving': of('not-serving', {
    message: text,
    hasNoCluster: fc.boolean(),
    founderId: fc.option(memberId),
  }),
  'snapshot-part': of('snapshot-part', {
    hash: digest,
    size: whole,
    offset: whole,
    bytes: fc.uint8Array({ maxLength: 300 }),
    digest,
  }),
  ping: of('ping', { serial: whole }),
  'send-deltas': of('send-deltas', { scope: fc.constantFrom('all', 'heartbeats', 'none') }),
  pong: of('pong', { serial: whole }),
  'snapshot-turn': of('snapshot-turn', {
    step: fc.constantFrom('ask', 'grant'),
    ticket: whole,
    name,
  }),
  overrun: of('overrun', {
    update: updateMark,
    report: fc.constantFrom('stuck', 'gave-up', 'executed', 'failed'),
    stuckAt: fc.option(updateMark),
  }),
  'get-changes': of('get-changes', {
    requestId,
    after: fc.option(fc.string()),
    until: fc.option(aTimestamp),
  }),
  changes: of('changes', {
    requestId,
    bytes: fc.uint8Array(),
    isLast: fc.boolean(),
    isIdle: fc.boolean(),
  }),
  'client-file': of('client-file', {
    requestId,
    action: fc.constantFrom('read', 'write', 'url'),
    user: fc.string(),
    file: someArguments,
    ...filePiece,
  }),
  'stored-file': of('stored-file', {
    requestId,
    action: fc.constantFrom('read', 'write', 'list', 'offer', 'move', 'erase'),
    id: fc.string(),
    ...filePiece,
  }),
  'file-reply': of('file-reply', {
    requestId,
    outcome: fc.constantFrom('done', 'partial', 'busy', 'missing', 'unnamed'),
    offset: whole,
    suffices: fc.boolean(),
    content: fc.uint8Array(),
  }),
  'file-error': of('file-error', { requestId, code: fc.constant('REFUSED'), message: fc.string() }),
  'get-segment': of('get-segment', { requestId, before: fc.string() }),
  segment: of('segment', {
    requestId,
    bytes: fc.uint8Array(),
    isLast: fc.boolean(),
    outcome: fc.constantFrom('found', 'none', 'later'),
  }),
  'hold-log': of('hold-log', { name, forMs: whole }),
  'state-check': of('state-check', {
    position: digest,
    hash: fc.option(digest),
    restMs: fc.option(whole, { nil: undefined }),
  }),
  'state-cut': of('state-cut', {
    step: fc.constantFrom('ask', 'offer', 'decline', 'cut'),
    basis: digest,
    timestamp: aTimestamp,
  }),
  rebuild: of('rebuild', { requestId, name, from: name }),
  leave: of('leave', { donor: memberId }),
  'set-credential': of('set-credential', { requestId, name, publicKey: aPublicKeyOrNull }),
  inspect: of('inspect', { requestId, name }),
  'abort-query': of('abort-query', { requestId }),
  'stop-query': of('stop-query', { requestId, name, number: positive }),
  'get-faults': of('get-faults', { requestId, name }),
  'branch-report': of('branch-report', { health: branchHealth }),
  'branch-news': of('branch-news', {
    branches: fc.array(
      fc.record({
        id: memberId,
        absentSinceMs: fc.option(whole),
        report: fc.option(fc.record({ atMs: whole, health: branchHealth })),
      }),
      { maxLength: 3 },
    ),
  }),
  'get-failed-updates': of('get-failed-updates', { requestId, name, after: fc.string() }),
  'get-backup': of('get-backup', {
    requestId,
    name,
    resume: fc.option(fc.record({ hash: digest, offset: whole })),
    isStreamed: fc.boolean(),
    rows: fc.record({ column: fc.string(), value: fc.string() }),
  }),
  'backup-part': of('backup-part', {
    requestId,
    hash: digest,
    size: whole,
    offset: whole,
    bytes: fc.uint8Array({ maxLength: 300 }),
    digest,
  }),
  'change-members': of('change-members', {
    requestId,
    action: fc.constant('retire'),
    name,
    force: fc.boolean(),
  }),
  'members-changed': of('members-changed', {
    requestId,
    epoch: positive,
    message: text,
    revokedKeys: maybe(fc.constant(['k'.repeat(43)])),
  }),
  frontends: of('frontends', { frontends: addresses }),
};

export const KINDS = Object.keys(MESSAGES) as MessageKind[];

export const aMessage: fc.Arbitrary<Message> = fc.oneof(
  ...(Object.values(MESSAGES) as fc.Arbitrary<Message>[]),
);
