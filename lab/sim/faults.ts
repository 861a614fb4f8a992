/** The simulator's faults. Plans draw from this list, so its order decides what every seed plays. */

import { clientSleep, clockFaults, farClockJump } from './faults/clocks.js';
import { diskFaults } from './faults/disks.js';
import { failingApply } from './faults/failing-apply.js';
import type { FaultKind } from './faults/fault.js';
import { emptyFounderFirst, founderFaults } from './faults/founders.js';
import { identityFaults } from './faults/identities.js';
import { memberFaults } from './faults/members.js';
import { networkFaults } from './faults/network.js';
import { crashWithinBatch, processFaults } from './faults/processes.js';
import { rebuild } from './faults/rebuilds.js';
import { serviceFaults } from './faults/service-code.js';
import { siteFaults } from './faults/sites.js';
import { viewFaults } from './faults/views.js';

export type { FaultKind } from './faults/fault.js';

export const FAULT_KINDS: readonly FaultKind[] = [
  ...processFaults,
  ...viewFaults,
  ...networkFaults,
  ...diskFaults,
  ...clockFaults,
  farClockJump,
  failingApply,
  ...memberFaults,
  ...identityFaults,
  ...founderFaults,
  rebuild,
  ...siteFaults,
  ...serviceFaults,
  clientSleep,
  crashWithinBatch,
  emptyFounderFirst,
];
