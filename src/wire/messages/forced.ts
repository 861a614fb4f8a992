/**
 * The messages of the forced log (rules B1 to B12; *Viewstamped Replication Revisited*, Liskov and Cowling 2012,
 * sections 4 and 5). A primary orders operations, and a majority of members makes them durable.
 */

import { LIMITS } from '../../base/limits.js';
import { type MessagesOf, message } from '../declaration.js';
import {
  args,
  ballot,
  code,
  digest,
  type Field,
  fields,
  flag,
  list,
  longText,
  name,
  nullable,
  oneOf,
  optional,
  requestId,
  session,
  stamp,
  text,
  timeoutMs,
  timestamp,
  type ValueOf,
  whole,
} from '../fields.js';
import { entry, forcedOutcome, trial } from '../log-fields.js';

/**
 * The end of a durable forced log: its last normal view, and its last entry other than a no-op (0 if none).
 * Uncommitted entries count, because only the primary knows of the commit when it answers the client.
 */
export const tip = fields({ view: ballot, seq: whole() });
export type Tip = ValueOf<typeof tip>;

/** The durable state of a replica's forced log. Every heartbeat carries it. */
export const standing = fields({
  /** The highest ballot promised. */
  view: ballot,
  /** The last normal view. */
  lnv: ballot,
  /** The number of the last entry. */
  op: whole(),
  commit: whole(),
  mayVote: flag,
  /** The primary that the replica hears, which may be the replica itself. */
  primary: nullable(fields({ name, view: ballot })),
});
export type ForcedStanding = ValueOf<typeof standing>;

/** An update as a replica receives it, from a front end or from a peer. See `client-update`. */
export const requestedUpdate = {
  session,
  n: whole(1),
  answered: whole(),
  stamp,
  prev: timestamp,
  alternative: optional(timestamp),
  operation: text(),
  args,
  user: text(),
  timeoutMs,
};

export const entries = list(entry, LIMITS.gossipRecords);

/** Why a replica has declined an update, if the front end acts on that. */
export const cause = optional(
  oneOf(['missing-row', 'causal-read', 'other-ordering', 'rollout', 'home']),
);

const result = fields({ of: forcedOutcome, timestamp, copies: whole(), latest: stamp });
const refusal = fields({ code, message: longText });

const resultOrRefusal: Field<ValueOf<typeof result> | ValueOf<typeof refusal>> = {
  encode: (value, to) => ('of' in value ? result.encode(value, to) : refusal.encode(value, to)),
  read: (from) => (from.peekList('expected an outcome') === 2 ? refusal : result).read(from),
};

export const FORCED_MESSAGES = {
  /** The final result of a forced update. */
  'forced-answered': message(37, 'replica > frontend', {
    requestId,
    outcome: forcedOutcome,
    /** The update's position in the order. */
    timestamp,
    /** Members that hold the update durably: at least a majority, or 0 if the result has expired. */
    copies: whole(),
    latest: stamp,
    /** If a branch has decided the update: a replica with these records has the decision (rule Q6). */
    heldAs: optional(timestamp),
  }),

  /** A backup passes an update on to the primary. */
  forward: message(50, 'replica > replica', {
    ...requestedUpdate,
    /** The sender's wall clock. A primary with a slow clock would otherwise reject the stamp. */
    wallMs: whole(),
    /** The number of replicas that have passed the update on. */
    hops: whole(1, 2),
    /** As in the update's body. */
    sent: optional(digest),
    trial,
  }),

  /** The result of a forwarded update, or the reason why the primary did not order it. */
  forwarded: message(51, 'replica > replica', {
    session,
    n: whole(1),
    digest,
    outcome: resultOrRefusal,
    cause,
  }),

  /** Asks whether the receiver would vote for the sender. Changes no state. */
  'pre-vote': message(52, 'replica > replica', {
    /** Counts the sender's attempts since it started. The answer repeats it. */
    round: whole(),
    lnv: ballot,
    op: whole(),
  }),

  vote: message(53, 'replica > replica', {
    round: whole(),
    view: ballot,
    lnv: ballot,
    op: whole(),
    /** The primary asked for this election, so a voter that still hears the primary may vote. */
    handover: flag,
  }),

  /** A refusal reports the sender's progress, so that the candidate can catch up. */
  'vote-answered': message(54, 'replica > replica', {
    to: oneOf(['pre-vote', 'vote']),
    round: whole(),
    granted: flag,
    /** The candidate's log is behind the sender's. */
    isBehind: flag,
    /** The highest ballot that the sender has promised. */
    view: ballot,
  }),

  /** The primary sends its backups the entries that follow `after`, and its commit number. */
  prepare: message(55, 'replica > replica', {
    view: ballot,
    after: whole(),
    entries,
    /** The number of the primary's last durable entry. */
    op: whole(),
    commit: whole(),
  }),

  /** The sender holds this view's entries up to `op` durably. Null if its log is from another view. */
  'prepare-ok': message(56, 'replica > replica', { view: ballot, op: nullable(whole()) }),

  /** The sender has promised a later view, whose candidate was not elected. */
  nack: message(57, 'replica > replica', { view: ballot }),

  'get-state': message(58, 'replica > replica', {
    /** The last entry that the sender knows to be committed. */
    after: whole(),
    /** The sender is behind, and will adopt the receiver's log whatever its view. */
    takeOver: flag,
  }),

  /** The durable entries that follow `after`, as many as fit in one message. */
  state: message(59, 'replica > replica', {
    after: whole(),
    takeOver: flag,
    isPrimary: flag,
    lnv: ballot,
    op: whole(),
    commit: whole(),
    entries,
  }),
};

type Messages = MessagesOf<typeof FORCED_MESSAGES>;

/** A message between replicas about the forced log. */
export type ForcedMessage = Messages[Exclude<keyof Messages, 'forced-answered'>];

export type ForcedAnswered = Messages['forced-answered'];
export type Forward = Messages['forward'];
export type Forwarded = Messages['forwarded'];
export type GetState = Messages['get-state'];
export type Nack = Messages['nack'];
export type PreVote = Messages['pre-vote'];
export type Prepare = Messages['prepare'];
export type PrepareOk = Messages['prepare-ok'];
export type State = Messages['state'];
export type Vote = Messages['vote'];
export type VoteAnswered = Messages['vote-answered'];
