/** The file that the processes of chaos load. */

import { defineService, refuse } from 'hearsay';
import { boardsOf } from '../sim/workloads/boards-service.js';

export const service = boardsOf({ defineService, refuse });
