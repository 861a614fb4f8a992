/** The file that the benchmark's server loads. */

import { defineService } from 'hearsay';
import { cellsOf } from './cells.js';

export const service = cellsOf(defineService);
