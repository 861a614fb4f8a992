/** The message by which members decide the fate of an update whose `apply` exceeds its limits (rule A26). */

import type { SessionId } from '../../base/ids.js';
import { message, type MessagesOf } from '../declaration.js';
import { digest, fields, nullable, oneOf, session, whole } from '../fields.js';

export interface UpdateMark {
  readonly session: SessionId;
  readonly n: number;
  readonly digest: string;
  /** The position of a forced update in the forced log; 0 for a causal update. */
  readonly position: number;
}

const updateMark = fields<UpdateMark>({ session, n: whole(1), digest, position: whole() });

export const OVERRUN_MESSAGES = {
  overrun: message(126, 'replica > replica', {
    update: updateMark,
    /** `stuck` is the question, and the other values are answers. */
    report: oneOf(['stuck', 'gave-up', 'executed', 'failed']),
    /** The update that awaits a verdict at the sender. */
    stuckAt: nullable(updateMark),
  }),
};

export type OverrunMessage = MessagesOf<typeof OVERRUN_MESSAGES>['overrun'];
