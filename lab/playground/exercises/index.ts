/** All exercises, in the order of the course's chapters. */

import { ON_CONSISTENCY } from './consistency.js';
import { ON_ELECTIONS } from './election.js';
import type { Exercise } from './exercise.js';
import { ON_GOSSIP } from './gossip.js';
import { ON_TIMESTAMPS } from './timestamps.js';
import { ON_UPDATES } from './updates.js';

export const EXERCISES: readonly Exercise[] = [
  ...ON_TIMESTAMPS,
  ...ON_UPDATES,
  ...ON_GOSSIP,
  ...ON_CONSISTENCY,
  ...ON_ELECTIONS,
];
