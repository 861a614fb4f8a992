/** The file that the benchmark's server loads. */

import { defineService } from '../../src/engine/service/define.js';
import { cellsOf } from './cells.js';

export const service = cellsOf(defineService);
