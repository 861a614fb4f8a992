import { testReleaseData } from './release-data.js';

describe('the data', () => testReleaseData('ci'));
