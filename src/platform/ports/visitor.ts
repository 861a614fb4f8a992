/** An authenticated client, or a guest. */

import type { Claims } from '../../base/claims.js';

export interface Visitor {
  /** All of the client's requests run as this user. */
  readonly user: string;
  /** The client may also operate the cluster. */
  readonly isAdministrator: boolean;
  /** The client may read all tables, and may write nothing. */
  readonly isReader?: boolean;
  /** The IP address of a guest, who has no token and no user (rule A51). */
  readonly guestAddress?: string;
  /** The verified claims of the current token. A renewal replaces them. */
  readonly claims: Claims;
  /** Extends the client's connection with a new token. Absent for an HTTP request. */
  readonly renewToken?: (token: string) => Promise<void>;
}
