/** The file that the benchmark's servers load. */

import { trackerOf } from '../../lab/device/tracker.js';
import { defineService } from '../../src/engine/service/define.js';

export const service = trackerOf(defineService);
