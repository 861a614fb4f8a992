import { testReleaseData } from './release-data.js';

describe('the further data', () => testReleaseData('full'));
