/**
 * The messages of which every request takes some, written out: the same bytes and the same checks as their codecs
 * in codecs.ts have, which a property test holds them to, in half the time. For here V8 knows of each field which
 * message it is of, and where it stands there.
 */

import { LIMITS } from '../base/limits.js';
import type { Name } from '../base/ids.js';
import type { VectorTimestamp } from '../timestamp/vector-timestamp.js';
import { writeAsked } from './bodies.js';
import { queryOutcome } from './codecs.js';
import {
  ballot,
  flag,
  map,
  name,
  oneOf,
  optional,
  session,
  stamp,
  text,
  timestamp,
  whole,
} from './fields.js';
import { tip } from './forced-codecs.js';
import type { FrameReader, FrameWriter } from './frame.js';
import type { MessageKind, MessageOf } from './messages.js';
import { message as longText } from './outcome.js';
import { malformed } from './unpack.js';

interface Frequent<Message> {
  write(message: Message, to: FrameWriter): void;
  read(from: FrameReader): Message;
}

/** While it is being put together. */
type Open<Message> = { -readonly [Key in keyof Message]: Message[Key] };

const anyNumber = whole();
const count = whole(1);
const words = text();
const optionalFailure = optional(longText);
const time = whole(1, LIMITS.timeoutMs);
const copies = whole(0, 2);
const consistency = oneOf(['causal', 'fresh', 'auto']);
const guarantee = oneOf(['causal', 'fresh']);
const HOLDERS_MOST = 64;

const writeOptional = (value: VectorTimestamp | undefined, to: FrameWriter): void =>
  value === undefined ? to.nil() : to.timestamp(value);

const readOptional = (from: FrameReader): VectorTimestamp | undefined =>
  from.nil() ? undefined : timestamp.read(from);

const clientUpdate: Frequent<MessageOf<'client-update'>> = {
  write: (message, to) => {
    to.list(13);
    to.number(message.requestId);
    to.text(message.session);
    to.number(message.n);
    to.number(message.answered);
    to.number(message.attempt);
    stamp.write(message.stamp, to);
    to.timestamp(message.prev);
    writeOptional(message.alternative, to);
    writeAsked(message, to);
    to.number(message.minCopies);
    to.number(message.timeoutMs);
  },
  read: (from) => {
    from.fields(13);
    const requestId = anyNumber.read(from);
    const by = session.read(from);
    const n = count.read(from);
    const answered = anyNumber.read(from);
    const attempt = count.read(from);
    const at = stamp.read(from);
    const prev = timestamp.read(from);
    const alternative = readOptional(from);
    const message: Open<MessageOf<'client-update'>> = {
      kind: 'client-update',
      requestId,
      session: by,
      n,
      answered,
      attempt,
      stamp: at,
      prev,
      operation: words.read(from),
      args: map.read(from),
      user: words.read(from),
      minCopies: copies.read(from),
      timeoutMs: time.read(from),
    };
    if (alternative !== undefined) message.alternative = alternative;
    return message;
  },
};

const update: Frequent<MessageOf<'update'>> = {
  write: (message, to) => {
    to.list(to.version < 4 ? 12 : 13);
    to.number(message.requestId);
    to.text(message.session);
    to.number(message.n);
    to.number(message.answered);
    stamp.write(message.stamp, to);
    to.timestamp(message.prev);
    writeOptional(message.alternative, to);
    writeAsked(message, to);
    to.number(message.timeoutMs);
    to.list(message.holders.length);
    for (const holder of message.holders) to.text(holder);
    if (to.version >= 4) to.value(message.repeats ?? null);
  },
  read: (from) => {
    const length = from.fieldsBetween(12, 13);
    const requestId = anyNumber.read(from);
    const by = session.read(from);
    const n = count.read(from);
    const answered = anyNumber.read(from);
    const at = stamp.read(from);
    const prev = timestamp.read(from);
    const alternative = readOptional(from);
    const message: Open<MessageOf<'update'>> = {
      kind: 'update',
      requestId,
      session: by,
      n,
      answered,
      stamp: at,
      prev,
      operation: words.read(from),
      args: map.read(from),
      user: words.read(from),
      timeoutMs: time.read(from),
      holders: readHolders(from),
    };
    if (length > 12 && !from.nil()) message.repeats = words.read(from);
    if (alternative !== undefined) message.alternative = alternative;
    return message;
  },
};

function readHolders(from: FrameReader): Name[] {
  const length = from.list('a list of holders is wanted');
  if (length > HOLDERS_MOST) throw malformed(`at most ${HOLDERS_MOST} holders are wanted`);
  const holders: Name[] = [];
  while (holders.length < length) holders.push(name.read(from));
  return holders;
}

const acknowledged: Frequent<MessageOf<'acknowledged'>> = {
  write: (message, to) => {
    to.list(to.version < 4 ? 4 : 5);
    to.number(message.requestId);
    to.timestamp(message.timestamp);
    stamp.write(message.latest, to);
    to.number(message.epoch);
    if (to.version >= 4) to.value(message.failure);
  },
  read: (from) => {
    const length = from.fieldsBetween(4, 5);
    const message: Open<MessageOf<'acknowledged'>> = {
      kind: 'acknowledged',
      requestId: anyNumber.read(from),
      timestamp: timestamp.read(from),
      latest: stamp.read(from),
      epoch: anyNumber.read(from),
    };
    const failure = length === 5 ? optionalFailure.read(from) : undefined;
    if (failure !== undefined) message.failure = failure;
    return message;
  },
};

const updated: Frequent<MessageOf<'updated'>> = {
  write: (message, to) => {
    to.list(7);
    to.number(message.requestId);
    to.number(message.copies);
    to.timestamp(message.timestamp);
    writeOptional(message.alternative, to);
    stamp.write(message.latest, to);
    to.value(message.result);
    if (message.repeated === undefined) to.nil();
    else to.flag(message.repeated);
  },
  read: (from) => {
    from.fields(7);
    const requestId = anyNumber.read(from);
    const held = anyNumber.read(from);
    const at = timestamp.read(from);
    const alternative = readOptional(from);
    const message: Open<MessageOf<'updated'>> = {
      kind: 'updated',
      requestId,
      copies: held,
      timestamp: at,
      latest: stamp.read(from),
      result: from.value(),
    };
    if (alternative !== undefined) message.alternative = alternative;
    if (!from.nil()) message.repeated = flag.read(from);
    return message;
  },
};

const clientQuery: Frequent<MessageOf<'client-query'>> = {
  write: (message, to) => {
    to.list(9);
    to.number(message.requestId);
    to.text(message.session);
    to.timestamp(message.prev);
    writeOptional(message.alternative, to);
    to.text(message.consistency);
    writeAsked(message, to);
    to.number(message.timeoutMs);
  },
  read: (from) => {
    from.fields(9);
    const requestId = anyNumber.read(from);
    const by = session.read(from);
    const prev = timestamp.read(from);
    const alternative = readOptional(from);
    const message: Open<MessageOf<'client-query'>> = {
      kind: 'client-query',
      requestId,
      session: by,
      prev,
      consistency: consistency.read(from),
      operation: words.read(from),
      args: map.read(from),
      user: words.read(from),
      timeoutMs: time.read(from),
    };
    if (alternative !== undefined) message.alternative = alternative;
    return message;
  },
};

const query: Frequent<MessageOf<'query'>> = {
  write: (message, to) => {
    to.list(10);
    to.number(message.requestId);
    to.timestamp(message.prev);
    writeOptional(message.alternative, to);
    to.flag(message.collect);
    if (message.tip === undefined) to.nil();
    else tip.write(message.tip, to);
    const { precondition } = message;
    if (precondition === null) to.nil();
    else {
      to.list(2);
      to.text(precondition.session);
      to.number(precondition.n);
    }
    writeAsked(message, to);
    to.number(message.timeoutMs);
  },
  read: (from) => {
    from.fields(10);
    const requestId = anyNumber.read(from);
    const prev = timestamp.read(from);
    const alternative = readOptional(from);
    const collect = flag.read(from);
    const wanted = from.nil() ? undefined : tip.read(from);
    const message: Open<MessageOf<'query'>> = {
      kind: 'query',
      requestId,
      prev,
      collect,
      precondition: readPrecondition(from),
      operation: words.read(from),
      args: map.read(from),
      user: words.read(from),
      timeoutMs: time.read(from),
    };
    if (alternative !== undefined) message.alternative = alternative;
    if (wanted !== undefined) message.tip = wanted;
    return message;
  },
};

function readPrecondition(from: FrameReader): MessageOf<'query'>['precondition'] {
  if (from.nil()) return null;
  from.fields(2);
  return { session: session.read(from), n: count.read(from) };
}

const answer: Frequent<MessageOf<'answer'>> = {
  write: (message, to) => {
    to.list(to.version < 4 ? 9 : 11);
    to.number(message.requestId);
    to.timestamp(message.valueTimestamp);
    to.timestamp(message.replicaTimestamp);
    to.flag(message.counted);
    to.number(message.epoch);
    tip.write(message.tip, to);
    ballot.write(message.executedView, to);
    stamp.write(message.latest, to);
    queryOutcome.write(message.outcome, to);
    if (to.version < 4) return;
    writeOptional(message.unshared, to);
    to.value(message.digest ?? null);
  },
  read: (from) => {
    const length = from.fieldsBetween(9, 11);
    const message: Open<MessageOf<'answer'>> = {
      kind: 'answer',
      requestId: anyNumber.read(from),
      valueTimestamp: timestamp.read(from),
      replicaTimestamp: timestamp.read(from),
      counted: flag.read(from),
      epoch: anyNumber.read(from),
      tip: tip.read(from),
      executedView: ballot.read(from),
      latest: stamp.read(from),
      outcome: queryOutcome.read(from),
    };
    if (length > 9 && !from.nil()) message.unshared = timestamp.read(from);
    if (length > 10 && !from.nil()) message.digest = words.read(from);
    return message;
  },
};

const answered: Frequent<MessageOf<'answered'>> = {
  write: (message, to) => {
    to.list(5);
    to.number(message.requestId);
    to.text(message.guarantee);
    to.timestamp(message.timestamp);
    stamp.write(message.latest, to);
    to.value(message.value);
  },
  read: (from) => {
    from.fields(5);
    return {
      kind: 'answered',
      requestId: anyNumber.read(from),
      guarantee: guarantee.read(from),
      timestamp: timestamp.read(from),
      latest: stamp.read(from),
      value: from.value(),
    };
  },
};

export const FREQUENT: { readonly [Kind in MessageKind]?: Frequent<MessageOf<Kind>> } = {
  'client-update': clientUpdate,
  update,
  acknowledged,
  updated,
  'client-query': clientQuery,
  query,
  answer,
  answered,
};
