/** Checks the jobs and internal operations that a service declares, and finds them by name. */

import { assert } from '../../base/assert.js';
import type { JobTarget } from '../../base/jobs.js';
import { LIMITS } from '../../base/limits.js';
import { OPERATION_NAME } from '../../base/operation-description.js';
import { alternatives, show } from '../../base/text/phrases.js';
import { ArgumentCheck } from '../contract/argument-check.js';
import type { Query, Schemas, ServiceInput, Update } from '../contract/contract.js';
import type { JobDefinition } from '../contract/job-definition.js';
import {
  checkRenames,
  expectObjectSchema,
  type Operations,
  operationsOf,
} from '../contract/operations.js';

/** These fields concern a caller or a device, and an internal operation has neither. */
const FOR_CALLERS = [
  'check',
  'checkConsistency',
  'administrator',
  'lookup',
  'home',
  'predict',
  'creates',
  'logs',
  'needs',
  'sameForAllUsers',
  'limits',
];

const DAY_MS = 86_400_000;

export const isInternal = ({ internal }: Query | Update): boolean => internal === true;

export class Targets {
  /** By each name that a row may have. */
  readonly byName = new Map<string, JobTarget>();
  readonly queries: Operations<Query>;
  readonly updates: Operations<Update>;

  /** Throws InvariantError for a malformed or repeated declaration. */
  constructor({ jobs = {}, queries, updates }: ServiceInput<Schemas, Schemas>) {
    this.queries = internalAmong<Query>(queries);
    this.updates = internalAmong<Update>(updates);
    for (const [name, { definition, given }] of this.updates) {
      assert(!Object.hasOwn(queries, name), `${name} is both a query and an update`);
      this.#add('update', name, definition, given);
    }
    for (const [name, job] of Object.entries(jobs)) {
      assert(
        OPERATION_NAME.test(name),
        `a job's name is a lower-case letter, then up to 31 letters or digits; not ${show(name)}`,
      );
      assert(
        !Object.hasOwn(updates, name),
        `${name} is both a job and an update: rename one of them`,
      );
      expectObjectSchema(`args of ${name}`, job?.args);
      checkRenames(name, job);
      this.#add('job', name, job, new ArgumentCheck(name, job.args, job.renamedArgs));
    }
  }

  named(name: string): JobTarget {
    return found('job or internal update', this.byName, name);
  }

  #add(kind: JobTarget['kind'], name: string, fields: JobDefinition, check: ArgumentCheck): void {
    const whole = (
      field: 'attempts' | 'timeoutMs' | 'concurrency',
      usual: number,
      most: number,
    ): number => {
      const value = fields[field] ?? usual;
      assert(
        Number.isInteger(value) && value >= 1 && value <= most,
        `${field} of ${name} must be a whole number from 1 to ${most}, not ${show(value)}`,
      );
      return value;
    };
    const target: JobTarget = {
      kind,
      name,
      attempts: whole('attempts', 10, 1000),
      timeoutMs: whole('timeoutMs', 60_000, DAY_MS),
      concurrency: whole('concurrency', kind === 'job' ? 8 : 64, LIMITS.jobConcurrency),
      parse: (json) => check.parse(JSON.parse(json)),
    };
    const { formerNames = [] } = fields;
    assert(
      Array.isArray(formerNames) && formerNames.every((each: string) => OPERATION_NAME.test(each)),
      `formerNames of ${name} must be a list of names, such as ['mail']`,
    );
    for (const known of [name, ...(formerNames as string[])]) {
      assert(!this.byName.has(known), `${known} names two jobs or internal updates`);
      this.byName.set(known, target);
    }
  }
}

/** Throws InvariantError, which suggests similar names. */
export function found<Value>(what: string, among: ReadonlyMap<string, Value>, name: string): Value {
  const value = among.get(name);
  if (value !== undefined) return value;
  const choice =
    among.size === 0 ? 'declare one with `internal: true`' : alternatives(name, [...among.keys()]);
  assert(false, `there is no ${what} ${show(name)}; ${choice}`);
}

function internalAmong<Definition extends Query | Update>(
  all: Readonly<Record<string, Definition>>,
): Operations<Definition> {
  const internal = Object.entries(all).filter(([, each]) => isInternal(each));
  for (const [name, definition] of internal)
    for (const field of FOR_CALLERS)
      assert(
        Reflect.get(definition, field) === undefined,
        `${name} is internal, so it cannot have \`${field}\`: only the update that schedules it has a caller`,
      );
  return operationsOf(Object.fromEntries(internal));
}
