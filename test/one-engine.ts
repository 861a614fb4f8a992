/** Gives `import 'hearsay'` the unbundled modules, so that a test's process has one engine too. Mocha loads this file first. */

import { provideOwnEngine } from '../src/tools/service-file/own-engine.js';

provideOwnEngine(import.meta.filename);
