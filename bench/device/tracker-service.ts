/** The file that the benchmark's servers load. */

import { trackerOf } from '../../lab/device/tracker.js';
import { defineService, refuse } from 'hearsay';

export const service = trackerOf({ defineService, refuse });
