/**
 * Validates and describes an operation's arguments and user with their zod schemas. Every update passes through
 * here, so valid input costs only the compiled schema. Messages are built only on failure.
 */

import { z } from 'zod';
import { type ArgumentIssue, HearsayError } from '../../base/errors.js';
import { LIMITS } from '../../base/limits.js';
import { orElse } from '../../base/or-else.js';
import { failureText } from '../../base/text/failure-text.js';
import { placeOf, shortened, show, unknownArgument } from '../../base/text/phrases.js';
import { allowedBy, describedRule, type Shape, shapeAt, shapeOf } from './argument-shapes.js';
import { closestIssues, hasOwnMessage, type Issue, NO_MESSAGE, ruleOf } from './broken-rules.js';
import type { Arguments, RenamedArgs } from './contract.js';

/** Long keys and messages must not make the error too large to send. */
const ISSUES_LENGTH_MAX = 8 * LIMITS.stringLength;

function moved(args: Arguments, from: string, to: string): Arguments {
  if (!Object.hasOwn(Object(args) as object, from)) return args;
  const { [from]: value, ...others } = args;
  return value === undefined ? others : Object.assign(others, { [to]: value });
}

export class ArgumentCheck {
  readonly #operation: string;
  readonly #schema: z.ZodObject;
  readonly #renamed: readonly (readonly [former: string, present: string])[];
  #shape: Shape | null = null;

  constructor(operation: string, schema: z.ZodObject, renamedArgs: RenamedArgs = {}) {
    this.#renamed = Object.entries(renamedArgs);
    this.#operation = operation;
    this.#schema = schema.strict();
  }

  /** The arguments as JSON Schema, before defaults apply. Built on first use, since it is rarely needed. */
  get shape(): Shape {
    this.#shape ??= shapeOf(this.#schema);
    return this.#shape;
  }

  /** `shape`, typed as general JSON Schema. */
  get jsonSchema(): Readonly<Record<string, unknown>> {
    return { ...this.shape };
  }

  /** Like `jsonSchema`, but also admits a call with former names. */
  get acceptedSchema(): Readonly<Record<string, unknown>> {
    const { properties = {}, required = [] } = this.shape;
    if (this.#renamed.length === 0) return this.jsonSchema;
    const former = this.#renamed.map(([name, present]) => [name, properties[present]] as const);
    return {
      ...this.shape,
      properties: { ...properties, ...Object.fromEntries(former) },
      required: required.filter((name) => !this.#renamed.some(([, present]) => present === name)),
    };
  }

  /** Moves each value from its former name. That value wins, because a later build may have filled in a default beside it. */
  withPresentNames(args: Arguments): Arguments {
    return this.#renamed.reduce((all, [former, present]) => moved(all, former, present), args);
  }

  /** Moves each value back to the former name that `sent` uses. */
  withNamesOf(sent: Arguments, args: Arguments): Arguments {
    return this.#renamed
      .filter(([former]) => sent[former] !== undefined)
      .reduce((all, [former, present]) => moved(all, present, former), args);
  }

  /** Returns the arguments with defaults applied. Throws HearsayError INVALID, naming each invalid argument. */
  parse(given: unknown): Arguments {
    const raw = this.withPresentNames(given as Arguments);
    const result = safeParse(this.#schema, raw, this.#operation);
    if (result.success) return result.data;
    const sentences = new Map<PropertyKey | undefined, string>();
    const issues = new Map<string, ArgumentIssue>();
    let length = 0;
    for (const issue of issuesOf(this.#schema, raw, result.error)) {
      const { sentence, message } = this.#problem(issue, raw);
      // The text has only the first problem of each argument, and the data the first of each path.
      if (!sentences.has(issue.path[0])) sentences.set(issue.path[0], sentence);
      const keys = issue.code === 'unrecognized_keys' ? issue.keys.slice(0, 1) : [];
      const path = [...issue.path, ...keys].map((key) =>
        Number.isSafeInteger(key) ? (key as number) : brief(key),
      );
      if (!issues.has(placeOf(path))) issues.set(placeOf(path), { path, message: brief(message) });
      length += placeOf(path).length + brief(message).length;
      if (issues.size === LIMITS.argumentIssues || length > ISSUES_LENGTH_MAX) break;
    }
    const text = failureText([...sentences.values()].join('; '));
    throw new HearsayError('INVALID', text, { issues: [...issues.values()] });
  }

  /** The sentence names the argument. The message is for the side of a form's field. */
  #problem(issue: Issue, raw: unknown): { sentence: string; message: string } {
    const came = issue.code === 'invalid_key' ? issue.path.at(-1) : valueAt(raw, issue.path);
    const shape = shapeAt(this.shape, issue.path);
    const place = placeOf(issue.path);
    if (hasOwnMessage(issue))
      return { sentence: withOwnMessage(place, issue), message: issue.message };
    if (issue.code === 'unrecognized_keys') {
      const known = [shape, ...(shape?.anyOf ?? shape?.oneOf ?? [])].flatMap((each) =>
        Object.keys(each?.properties ?? {}),
      );
      const sentence = unknownArgument(place || this.#operation, issue.keys[0] ?? '', [
        ...new Set(known),
      ]);
      return { sentence, message: 'is unknown' };
    }
    const rule = place === '' ? ruleOf(issue, undefined) : ruleWithDescription(issue, shape);
    if (came === undefined && place !== '')
      return {
        sentence: `${this.#operation} needs ${place}: ${rule.replace(/^be /, '')}`,
        message: 'is required',
      };
    const subject = place || `the arguments of ${this.#operation}`;
    const sentence = `${subject} must ${rule}, not ${show(came)}`;
    // A description may leave out the rule that the value breaks.
    const broken =
      describedRule(shape) === undefined || issue.code === 'custom' ? rule : ruleOf(issue, shape);
    const addition = isCoveredBy(rule, broken, issue) ? '' : ` (it must ${broken})`;
    return { sentence: sentence + addition, message: `must ${rule}${addition}` };
  }
}

/** A pattern says less than its description, and a bound needs no repetition. */
function isCoveredBy(rule: string, broken: string, issue: Issue): boolean {
  if (issue.code === 'too_small') return rule.includes(String(issue.minimum)) || rule === broken;
  if (issue.code === 'too_big') return rule.includes(String(issue.maximum)) || rule === broken;
  if (issue.code === 'not_multiple_of') return rule.includes(String(issue.divisor));
  if (issue.code === 'invalid_format' && issue.format === 'regex') return true;
  return rule === broken || issue.code === 'invalid_type' || issue.code === 'invalid_union';
}

function ruleWithDescription(issue: Issue, shape: Shape | undefined): string {
  const described = describedRule(shape);
  if (described !== undefined) return `be ${described}`;
  // Only a description can explain a `refine` without a message.
  const hint =
    issue.code === 'custom' && shape?.description !== undefined ? ` (${shape.description})` : '';
  return ruleOf(issue, shape) + hint;
}

/** The message of a `refine` continues the argument's name, as in "must be even". */
function withOwnMessage(place: string, { code, message }: Issue): string {
  if (place === '') return message;
  const continues = code === 'custom' ? !/^\p{Lu}/u.test(message) : message.startsWith('must ');
  return `${place}${continues ? '' : ':'} ${message}`;
}

const brief = (text: PropertyKey): string =>
  shortened(String(text), LIMITS.stringLength - 1).toWellFormed();

/** Parses again to separate the author's messages from zod's. Valid input is spared that option's cost. */
function issuesOf(schema: z.ZodType, raw: unknown, first: z.ZodError): Issue[] {
  const error: z.core.$ZodErrorMap = (issue) => z.config().customError?.(issue) ?? NO_MESSAGE;
  const { issues } = orElse(() => schema.safeParse(raw, { error }).error, undefined) ?? first;
  return issues.flatMap(closestIssues);
}

/** Validates the user of a request. The empty string means no user. */
export class UserCheck {
  readonly #schema: z.ZodType<string> | undefined;

  constructor(schema: z.ZodType<string> | undefined) {
    this.#schema = schema;
  }

  /** Throws HearsayError INVALID if `user` is missing or invalid. */
  check(operation: string, user: string): void {
    const schema = this.#schema;
    if (user === '') {
      const shape = schema && shapeOf(schema);
      const allowed = shape === undefined ? 'any name' : (describedRule(shape) ?? allowedBy(shape));
      const message = `${operation} needs a user: give one, ${allowed} (--user, ?user= over HTTP, or the option user of connect or openStore)`;
      throw new HearsayError('INVALID', message);
    }
    const error = schema && safeParse(schema, user, 'the user').error;
    if (schema === undefined || error === undefined) return;
    const issue = issuesOf(schema, user, error)[0] as Issue;
    const message =
      hasOwnMessage(issue) && schema.description === undefined
        ? withOwnMessage('the user', issue)
        : `the user must ${ruleWithDescription(issue, shapeOf(schema))}, not ${show(user)}`;
    throw new HearsayError('INVALID', failureText(message));
  }
}

/** zod lets an error from a `refine` or `transform` through, which would end the process. */
function safeParse<Value>(
  schema: z.ZodType<Value>,
  raw: unknown,
  owner: string,
): z.ZodSafeParseResult<Value> {
  try {
    return schema.safeParse(raw);
  } catch (cause) {
    throw new HearsayError(
      'INVALID',
      `the schema of ${owner} threw on ${show(raw)}: ${failureText(cause)}`,
      { cause },
    );
  }
}

function valueAt(raw: unknown, path: readonly PropertyKey[]): unknown {
  let value = raw;
  for (const key of path) {
    if (typeof value !== 'object' || value === null) return undefined;
    value = (value as Record<PropertyKey, unknown>)[key];
  }
  return value;
}
