/** Runs the rule and the check of a forced update again in its trial, so that no forced update comes between them and `apply` (rule N10). */

import type { Claims } from '../../base/claims.js';
import { type ErrorCode, HearsayError } from '../../base/errors.js';
import { failureText } from '../../base/text/failure-text.js';
import type { UpdateBody } from '../../log/record.js';
import type { Database } from '../../platform/ports/database.js';
import { copyArguments } from '../../wire/arguments.js';
import { withoutMark } from '../../wire/random-mark.js';
import { ReturnedRefusal } from '../contract/returned-values.js';
import { includesCausal, type TriedUpdate } from '../recorded/trial-state.js';
import type { Service } from '../service/define.js';

/** Why an update gets no decision. */
export type Rejected =
  /** The rule has denied the caller, or the check has thrown another error than a refusal. */
  | { readonly kind: 'denied'; readonly code: ErrorCode; readonly message: string }
  /** This build's schema, rule or check rejects what another build has accepted. */
  | { readonly kind: 'invalid'; readonly message: string };

/** Returns null if `apply` may run. Throws ReturnedRefusal if the check refuses, and what the service throws. */
export function checkInTrial(
  service: Service,
  db: Database,
  body: UpdateBody,
  tried: TriedUpdate,
): Rejected | null {
  const { operation, user, trial } = body;
  const description = service.operations.find(({ name }) => name === operation);
  // The service's rule counts as a check.
  if (description?.hasCheck !== true) return null;
  const needsQuorum = description.checkConsistency !== 'causal';
  const args = copyArguments(withoutMark(tried.ownArguments ?? body.args));
  const claims = trial?.claims === undefined ? undefined : (JSON.parse(trial.claims) as Claims);
  try {
    const refusal = service.check(db, operation, args, user, claims, (read) =>
      tried.beforeRead(needsQuorum && includesCausal(service.recording.tables, read)),
    );
    if (refusal === undefined) return null;
    throw new HearsayError('REFUSED', refusal.refused);
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    const message = failureText(error);
    // Another build has parsed the call otherwise, and may accept it after the release (rule N16).
    if (tried.ownArguments !== undefined) return { kind: 'invalid', message };
    if (error.code === 'REFUSED') throw new ReturnedRefusal('REFUSED', message);
    return { kind: 'denied', code: error.code, message };
  }
}
