/** Loaded before a program (`node --import`): puts the mutant that its own address names into what that loads. */

import { register } from 'node:module';

// oxlint-disable-next-line typescript/no-deprecated -- The loader imports the product, so it needs its own thread.
register('./loader.js', import.meta.url, { data: new URL(import.meta.url).searchParams.get('id') });
