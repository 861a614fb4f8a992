/** The documented messages as zod schemas: an independent oracle for the readers of src/wire. */

import { z } from 'zod';
import { ERROR_CODES } from '../../src/base/errors.js';
import { isMemberId, isName, isSessionId } from '../../src/base/ids.js';
import { unpack } from '../../src/wire/msgpack.js';
import { LIMITS } from '../../src/base/limits.js';
import type { MessageKind } from '../../src/wire/messages.js';
import { OLDEST_PROTOCOL } from '../../src/wire/versions.js';
import { blocks } from './pages.js';

export const PAGE = 'docs/internals/protocol.md';
export const SERVER_PAGE = 'src/wire/DESIGN.md';

export interface DocumentedMessage {
  readonly number: number;
  readonly kind: MessageKind;
  readonly route: string;
  readonly since: number;
  readonly fields: readonly (readonly [name: string, type: string, since: number])[];
}

const sinceOf = (line: string): number =>
  Number(/since (\d+)\b(?<!1970)/.exec(line)?.[1] ?? OLDEST_PROTOCOL);

/** Each message has a line `10 kind   sender → receiver`, then a line `   name   type   note` for each field. */
export const DOCUMENTED: readonly DocumentedMessage[] = [PAGE, SERVER_PAGE]
  .flatMap((page) => blocks(page, 'wire'))
  .join('\n')
  .split(/\n(?=\d)/)
  .map((block) => {
    const [head = '', ...lines] = block.split('\n').filter((line) => line.trim() !== '');
    const [, number, kind, route = ''] = /^(\d+) +(\S+) +(.*?)(?: {2}|$)/.exec(head) ?? [];
    const fields = lines.map((line) => {
      const [name = '', type = ''] = line.trim().split(/ {2,}/);
      return [name, type, sinceOf(line)] as const;
    });
    return {
      number: Number(number),
      kind: kind as MessageKind,
      route,
      since: sinceOf(head),
      fields,
    };
  })
  .sort((one, other) => one.number - other.number);

const tuple = (...items: z.ZodType[]): z.ZodType => z.tuple(items as [z.ZodType]);
const many = (item: z.ZodType): z.ZodType => z.array(item).max(LIMITS.timestampEntries);
/** zod's `max` would count code points, not UTF-16 units. */
export const textOf = (most: number): z.ZodType => z.string().refine((raw) => raw.length <= most);

const whole = z.number().int().min(0);
const count = whole.min(1);
const flag = z.boolean();
const text = textOf(LIMITS.stringLength);
const longText = textOf(16 * LIMITS.stringLength);
const name = z.string().refine(isName);
const memberId = z.string().refine(isMemberId);
const session = z.string().refine(isSessionId);
const code = z.enum(Object.keys(ERROR_CODES));
const publicKey = z.string().regex(/^[\w-]{43}$/);
const digest = z.string().regex(/^[0-9a-f]{32}$/);
const moment = whole.lt(36 ** 9);
const stamp = tuple(moment, whole.lt(2 ** 32));
const args = z.record(z.string(), z.json());
const ballot = z.union([tuple(z.literal(0), z.null()), tuple(count, memberId)]);
const outcome = (...bare: string[]): z.ZodType =>
  z.union([tuple(z.enum(['value', ...bare]), z.unknown()), tuple(z.literal('refused'), longText)]);
const answered = z.union([
  outcome('holds', 'executed', 'long'),
  tuple(z.enum(['denied', 'missing']), longText),
  tuple(
    z.literal('no-parent'),
    tuple(
      longText,
      z.lazy(() => issues.nullable()),
    ),
  ),
  tuple(z.literal('postponed'), whole),
]);
const caller = tuple(textOf(LIMITS.claimsBytes), z.boolean().nullable());
const call = [tuple(session, count).nullable(), text, args, text] as const;
const boot = tuple(whole, text);
const final = tuple(whole, whole);
const member = tuple(name, memberId.nullable(), text);
const absences = many(tuple(memberId, whole)).nullish();
const configuration = tuple(count, many(member), many(memberId), many(whole), count, absences);
const change = z.union([
  tuple(z.literal('configure'), tuple(configuration)),
  tuple(z.literal('activate'), tuple(count, whole, many(final))),
  tuple(
    z.literal('seal'),
    tuple(count, many(tuple(whole, count, count)), many(tuple(memberId, count)), whole),
  ),
  tuple(z.literal('credential'), tuple(name, publicKey.nullable())),
  tuple(z.literal('drop'), tuple(many(whole))),
  tuple(z.literal('recover'), tuple(count, text, count, configuration, whole, many(final))),
]);
const body = [stamp, text, args, text];
const writes = textOf(LIMITS.recordedBytes).nullable();
const made = tuple(args.nullable(), writes, z.array(whole).nullable(), stamp.nullable());
const trial = tuple(
  moment.nullable(),
  flag.nullable(),
  tuple(args.nullable()).nullable(),
  text.nullable(),
  tuple(args.nullable(), args.nullable()).nullable(),
  textOf(LIMITS.claimsBytes).nullable(),
);
const issues = z
  .array(tuple(z.array(z.union([z.string(), z.number()])), text))
  .max(LIMITS.argumentIssues);
const result = outcome('repeated', 'expired').or(
  tuple(z.literal('refused'), longText, issues.nullable()),
);
const extension = tuple(digest.nullable(), writes, writes);
const recordHead = [whole, count, whole, session, count];
const grouped = z
  .array(tuple(session, count, ...body))
  .min(2)
  .max(LIMITS.groupUpdates);
const group = z.instanceof(Uint8Array).refine((bytes) => {
  try {
    return grouped.safeParse(unpack(bytes)).success;
  } catch {
    return false;
  }
});
const noOp = [count, ballot, whole, whole];
const entry = z.union([
  tuple(...noOp),
  tuple(...noOp, change),
  tuple(...noOp, session, count, whole, ...body),
  tuple(...noOp, session, count, whole, ...body, extension),
]);
const transition = [
  ballot,
  ballot,
  whole,
  z.array(entry),
  whole,
  flag,
  tuple(memberId, boot, whole),
  whole,
  text,
];
const word = z.string().optional();
const counts = z.record(z.string(), z.number()).optional();

const health = z.object({
  disk: z.enum(['ok', 'low', 'full']),
  clockAheadMs: z.int(),
  lostUpdates: whole,
  unsettledUpdates: whole,
  failedUpdates: whole,
});

const NAMED: Readonly<Record<string, z.ZodType>> = {
  health,
  news: z.object({
    id: memberId,
    absentSinceMs: whole.nullable(),
    report: z.object({ atMs: whole, health }).nullable(),
  }),
  whole,
  count,
  flag,
  text,
  cursor: textOf(LIMITS.cursorLength),
  name,
  session,
  code,
  digest,
  'public key': publicKey,
  stamp,
  args,
  ballot,
  result,
  boot,
  final,
  configuration,
  entry,
  timestamp: whole,
  origin: whole,
  time: count.max(LIMITS.timeoutMs),
  'query time': count.max(LIMITS.queryTimeoutMs),
  'long text': longText,
  'member id': memberId,
  any: z.unknown(),
  bytes: z.instanceof(Uint8Array),
  hash: textOf(64),
  outcome: answered,
  caller,
  follower: tuple(count, stamp, text, args, text, caller.nullable(), made.nullable()),
  watch: tuple(whole, whole, textOf(32).nullable()),
  difference: textOf(LIMITS.messageBytes),
  call: tuple(
    ...call,
    caller.nullable(),
    flag.nullable(),
    session.nullable(),
    made.nullable(),
    tuple(stamp, flag).nullable(),
    trial.nullable(),
  ),
  details: tuple(
    z.array(text).max(LIMITS.watchedTables).nullable(),
    whole.nullable(),
    whole.nullable(),
  ),
  receipts: tuple(
    whole,
    whole,
    whole,
    whole,
    z
      .array(tuple(z.enum(['executed', 'absent', 'unknown']), result.nullable(), whole))
      .max(LIMITS.soughtUpdates),
  ),
  ending: z.union([
    answered,
    tuple(z.literal('declined'), tuple(code, longText, issues.nullable())),
  ]),
  issues,
  reply: z.union([tuple(result, whole, whole, stamp), tuple(code, longText)]),
  mark: tuple(session, count, digest, whole),
  tip: tuple(ballot, whole),
  standing: tuple(ballot, ballot, whole, whole, flag, tuple(name, ballot).nullable()),
  record: z.union([
    tuple(...recordHead, digest),
    tuple(...recordHead, ...body),
    tuple(...recordHead, ...body, extension),
    tuple(whole, count, whole, group),
  ]),
  offer: tuple(session, count, ...body, count.nullable(), made.nullable()),
  made,
  moment,
  cause: z.enum(['missing-row', 'causal-read', 'other-ordering', 'rollout']),
  trial,
  known: z.object({
    signatures: z.array(z.instanceof(Uint8Array)),
    replicas: z.array(z.object({ id: memberId })),
  }),
  transition: tuple(...transition.map((item) => item.nullable())),
  address: tuple(name, text),
  event: z.looseObject({
    at: z.number(),
    host: z.string(),
    event: z.string(),
    id: word,
    from: word,
    to: word,
    before: counts,
    after: counts,
    detail: word,
  }),
};

/** Translates a type from the page's notation. */
export function schemaOf(type: string): z.ZodType {
  const named = NAMED[type];
  if (named !== undefined) return named;
  if (type.endsWith(' or nil')) return schemaOf(type.replace(/ or nil$/, '')).nullable();
  const [, most, item] = /^list of up to (\d+) (.*)$/.exec(type) ?? [];
  if (item !== undefined) return z.array(schemaOf(item)).max(Number(most));
  if (type.startsWith('[')) return tuple(...type.slice(1, -1).split(', ').map(schemaOf));
  return z.literal(type.split(' / ').map((each) => (/^\d+$/.test(each) ? Number(each) : each)));
}

export const schemaOfMessage = ({ fields }: DocumentedMessage): z.ZodType =>
  tuple(
    ...fields.map(([, type, since]) =>
      since > OLDEST_PROTOCOL ? schemaOf(type).optional() : schemaOf(type),
    ),
  );
