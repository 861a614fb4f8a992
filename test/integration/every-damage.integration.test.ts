import { DAMAGES, describeDamagedBranch, type Round } from './support/damaged-branch.js';

const rounds = Object.fromEntries(
  Object.entries(DAMAGES).map(([what, damage]): [string, Round] => [
    what,
    (paths) => paths.map((path) => [path, damage]),
  ]),
);

describeDamagedBranch('memory', rounds);
describeDamagedBranch('disk', rounds);
