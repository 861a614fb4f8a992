/** Gives the process its own clock and chance back. */

import { abandonCall } from './service-calls.js';
import { endPins } from './update-time.js';

/** Ends all pins and the current call. Call it after terminating service code, which skips `finally`. */
export function restoreRealTime(): void {
  endPins();
  abandonCall();
}
