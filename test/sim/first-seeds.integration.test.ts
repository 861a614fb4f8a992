import { testSeeds } from './seed-range.js';

describe('the simulator finds no violation', () => testSeeds(200));
