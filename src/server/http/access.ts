/**
 * Who asks over HTTP, and whether they may. Every request passes here before its body is read and before anything
 * is done for it. Tokens were looked at before: what is known of whoever asks came with the request.
 */

import { HearsayError } from '../../base/errors.js';
import type { HttpRequest } from '../../ports/transport.js';

/**
 * The user in whose name the request is carried out: the one that the token names, or else the request, for users
 * are who they say they are then. Throws HearsayError UNAUTHORIZED for who may not ask.
 */
export function userOf({ objection, visitor = null }: HttpRequest, named: string): string {
  if (objection !== null) throw new HearsayError('UNAUTHORIZED', objection);
  return named === '' && visitor !== null ? visitor.user : named;
}

/** Settles like `work`, or rejects with UNAUTHORIZED as soon as the request's token ends. */
export function whileAuthorized<Result>(
  { signal }: HttpRequest,
  work: Promise<Result>,
  { mayWrite }: { readonly mayWrite: boolean },
): Promise<Result> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => {
      const reason: unknown = signal.reason;
      if (!(reason instanceof HearsayError)) return;
      reject(new HearsayError(reason.code, reason.message, { definite: !mayWrite }));
    });
    work.then(resolve, reject);
  });
}

/** Throws if the token ended, or the client left, while the request was being read. */
export function expectOpen({ signal }: HttpRequest): void {
  if (!signal.aborted) return;
  if (signal.reason instanceof HearsayError) throw signal.reason;
  throw new HearsayError('UNAVAILABLE', 'the client closed the connection', { definite: true });
}
