/** The members that the published types keep optional, because programs may have objects without them. `service.ts` fills them in. */

import type { Sharing } from '../contract/sharing.js';

export interface ReleasedServiceMembers {
  /** Absent in a service of 0.2.0 or earlier, whose users share no run. */
  readonly sharing?: Sharing;
}

/** Both are absent in a service of 0.4.0 or earlier. */
export interface ReleasedScopeMembers {
  readonly followsMark?: boolean;
  readonly idPatterns?: () => readonly string[];
}
