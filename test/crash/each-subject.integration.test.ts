/** The crash-point test with all subjects, and an eighth of the states. */

import { testAllSubjects } from './support.js';

describe('the product, on the files that crashes leave', () => testAllSubjects(400));
