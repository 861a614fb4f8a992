import { DAMAGES, describeDamagedBranch } from './support/damaged-branch.js';

const rounds = Object.fromEntries(
  Object.entries(DAMAGES).map(([what, damage]) => [what, () => damage]),
);

describeDamagedBranch('memory', rounds);
describeDamagedBranch('disk', rounds);
