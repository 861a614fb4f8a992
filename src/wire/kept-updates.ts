/** Parses the JSON files with updates that are set aside for an operator, who may have edited them. */

import * as z from 'zod';
import { isSessionId, type SessionId } from '../base/ids.js';
import { LIMITS } from '../base/limits.js';
import type { UpdateBody } from '../log/record.js';
import { PHYSICAL_MAX_MS } from '../timestamp/stamp.js';
import { checkArguments } from './arguments.js';

const text = z.string().max(LIMITS.stringLength);

const UPDATES = z.array(
  z.object({
    session: z.custom<SessionId>((raw) => typeof raw === 'string' && isSessionId(raw)),
    n: z.int().min(1),
    digest: text,
    stamp: z.object({ physicalMs: z.int().min(0).max(PHYSICAL_MAX_MS), logical: z.int().min(0) }),
    operation: text,
    args: z.record(z.string(), z.unknown()),
    user: text,
    writes: z.string().max(LIMITS.recordedBytes).optional(),
    /** Releases 0.5.0 to 0.8.0 have stored this field. An unknown field would count as a damaged checksum. */
    isChecked: z.boolean().optional(),
  }),
);

export function parseKeptUpdates(json: string): UpdateBody[] {
  const { data } = UPDATES.safeParse(JSON.parse(json));
  if (data === undefined) throw new Error('it is not a list of updates');
  for (const { args } of data) checkArguments(args);
  return data;
}
