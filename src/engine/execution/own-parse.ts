/** Lets each build judge and apply its own parse of a forced call, whatever build the front end has (rule N16). */

import { isSame } from '../../base/json/same-values.js';
import type { UpdateBody } from '../../log/record.js';
import { asSent, hasSentArguments, isParsedBy } from '../../log/update-form.js';
import type { Arguments } from '../../wire/messages.js';
import type { Service } from '../service/define.js';
import { appliedArguments } from '../recorded/applied-arguments.js';

type Call = Omit<UpdateBody, 'digest'>;
/** Throws HearsayError INVALID. */
type Parse = (call: Call) => Arguments;

export class OwnParse {
  readonly #service: Service;
  readonly #parse: Parse;

  constructor(service: Service, parse: Parse) {
    this.#service = service;
    this.#parse = parse;
  }

  /** Returns this build's parse of a call as it was sent, or null if that equals `other`. Throws HearsayError INVALID. */
  insteadOf(other: Arguments, call: Call): Arguments | null {
    const service = this.#service;
    if (isParsedBy(call, service.codeDigest)) return null;
    const { operation, args: sent, trial } = call;
    const own = this.#parse(call);
    const parsed = trial?.defaults?.parsed ?? other;
    if (parsed === other && isSame(own, other)) return null;
    const renamed = (args: Arguments): Arguments => service.withPresentNames(operation, args);
    const applied = appliedArguments(
      { sent: renamed(sent), parsed: renamed(parsed), own: renamed(own) },
      trial?.defaults && renamed(trial.defaults.reparsed ?? parsed),
      (args) => this.#parse({ ...call, args }),
    );
    return isSame(applied, renamed(other)) ? null : service.withNamesOf(operation, sent, applied);
  }

  /** Returns the arguments for the primary's `apply`, or null if the body has them. Throws HearsayError INVALID. */
  forTrial(body: UpdateBody): Arguments | null {
    return hasSentArguments(body) ? this.insteadOf(body.args, asSent(body)) : null;
  }
}
