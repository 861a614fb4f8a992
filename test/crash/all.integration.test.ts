/** The crash-point test with all subjects. `npm run crash` runs the same. */

import { testAllSubjects } from './support.js';

describe('the product, on the files that crashes leave', () => testAllSubjects(3200));
