/** What a branch reports about itself, and what the members tell each other of their branches (rule K11). */

import * as z from 'zod';
import { isMemberId, type MemberId } from '../../base/ids.js';
import { LIMITS } from '../../base/limits.js';
import type { BranchHealth } from '../../base/peer-lag.js';
import { message } from '../declaration.js';
import { list, openMap } from '../fields.js';

const count = z.int().min(0);

const health: z.ZodType<BranchHealth> = z.object({
  disk: z.enum(['ok', 'low', 'full']),
  clockAheadMs: z.int(),
  lostUpdates: count,
  historyFromMs: count.max(8.64e15).optional(),
  mayRepeat: z.boolean().optional(),
  unsettledUpdates: count,
  failedUpdates: count,
});

/** What a member knows of one branch. Times are the member's. The journal stores this form too. */
export const branchNews = z.object({
  id: z.custom<MemberId>((raw) => typeof raw === 'string' && isMemberId(raw), 'not a member id'),
  absentSinceMs: count.nullable(),
  report: z.object({ atMs: count, health }).nullable(),
});

export type BranchNews = z.output<typeof branchNews>;

export const BRANCH_MESSAGES = {
  /** Names no branch, so that it can only speak for its sender. */
  'branch-report': message(180, 'replica > replica', { health: openMap(health) }),

  'branch-news': message(181, 'replica > replica', {
    branches: list(openMap(branchNews), LIMITS.branches),
  }),
};
