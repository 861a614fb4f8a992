import { HearsayError } from '../errors.js';
import type { Name } from '../ids.js';

/** A member's reason to reject a branch, in the handshake or after a revocation (rules M3, M6). */
export const notEnrolled = (branch: Name, publicKey?: string): HearsayError =>
  new HearsayError(
    'UNAUTHORIZED',
    `this credential of ${branch} is revoked or unknown: "hearsay enrol ${branch} FILE" at the voting members makes a new one` +
      (publicKey === undefined ? '' : `; the rejected public key is ${publicKey}`),
  );
