/** Decides whether this build can execute a call that another build has logged (rules I, K9). */

import { HearsayError } from '../../base/errors.js';
import type { OperationDescription } from '../../base/operation-description.js';
import type { UpdateBody } from '../../log/record.js';
import type { Arguments } from '../../wire/messages.js';
import type { Service } from '../service/define.js';
import { argumentsForSchema } from './marked-updates.js';

type Call = Omit<UpdateBody, 'digest'>;
/** Throws HearsayError INVALID. */
type Parse = (call: Call, args: Arguments) => unknown;

export class KnownCalls {
  readonly #service: Service;
  readonly #parse: Parse;
  readonly #operations: ReadonlyMap<string, OperationDescription>;

  constructor(service: Service, parse: Parse) {
    this.#service = service;
    this.#parse = parse;
    this.#operations = new Map(service.operations.map((each) => [each.name, each]));
  }

  /** Parses only arguments that this version of the service may not know. An upgrade ends such an objection. */
  objectionTo(call: Call, isPeerNewer: boolean): string | null {
    const args = argumentsForSchema(this.#service, call);
    try {
      if (isPeerNewer || !this.#knowsNames(call.operation, args)) this.#parse(call, args);
      return null;
    } catch (error) {
      if (error instanceof HearsayError) return error.message;
      throw error;
    }
  }

  /**
   * Throws if this version of the service cannot execute a causal update that an earlier version has accepted (rule K9).
   * A dropped argument or value does no harm. A dropped argument beside a missing one was renamed, without `renamedArgs`.
   */
  expectExecutable(body: UpdateBody): void {
    const { operation } = body;
    const args = this.#service.withPresentNames(operation, body.args);
    const known = this.#operations.get(operation);
    if (known?.ordering !== 'causal')
      throw new Error(
        `version ${this.#service.version} of the service has no causal update ${operation}`,
      );
    if (this.#knowsNames(operation, args)) return;
    if (known.arguments.every(({ name, required }) => !required || Object.hasOwn(args, name)))
      return;
    const isKnown = (given: string): boolean => known.arguments.some(({ name }) => name === given);
    this.#parse(body, Object.fromEntries(Object.entries(args).filter(([given]) => isKnown(given))));
  }

  /** A service may get a new operation or argument without a new version. */
  #knowsNames(operation: string, args: Arguments): boolean {
    const known = this.#operations.get(operation);
    if (known === undefined) return false;
    // The description omits the arguments that a lookup finds.
    if (known.hasLookup && known.onlyGenerates !== true) return true;
    for (const given in args) if (!known.arguments.some(({ name }) => name === given)) return false;
    return true;
  }
}
