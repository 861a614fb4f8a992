/** Shortens the searches in a reader's test file. The replays check the file, and test/tools/kit checks the searches. */
export const withFewerTrials = (source: string): string =>
  source
    .replace(/(checkConvergence\(\w+), workload\)/, '$1, { ...workload, histories: 5 })')
    .replace(/(simulate\(\w+, workload)\)/, '$1, { seeds: 1 })');
