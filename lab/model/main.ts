/** `npm run model`: checks the model's invariants in random runs, and stores those runs for the replay on the cores. */

import { hasQuint, INSTALL_QUINT, sample } from './quint.js';
import { MODEL_FILE, storeTraces } from './trace.js';

const SAMPLING = { seed: 1, runs: 6, invariant: 'safe' };

function renewTraces(): string | null {
  if (!hasQuint()) return `Quint is missing; run \`${INSTALL_QUINT}\``;
  const { isViolated, traces } = sample(MODEL_FILE, SAMPLING);
  if (isViolated)
    return 'the model breaks an invariant; lab/model/README.md shows how to see the run';
  storeTraces(traces);
  console.log(`stored ${traces.length} traces with ${traces.flat().length} events at replicas`);
  return null;
}

const problem = renewTraces();
if (problem !== null) {
  console.error(problem);
  process.exitCode = 1;
}
