/** The file that the benchmark's server loads. */

import { defineService } from 'hearsay';
import { reportsOf } from '../../lab/device/reports.js';

export const service = reportsOf(defineService);
