/** Shows all branches as small buttons, and the chosen branches with their controls. */

import type { BranchStatus } from '../../../browser.js';
import {
  branchesOfConcern,
  branchSummary,
  concernsOf,
} from '../../../client/status/branch-notes.js';
import { describeLag } from '../../../client/status/lag-notes.js';
import { Buttons } from './buttons.js';
import type { Cluster } from './cluster.js';

const CLOSE = [['stop', 'Close', 'shuts the branch down until you open it']] as const;
const OPEN = ['start', 'Open', 'starts the branch, which then catches up'] as const;

export function BranchesView({ cluster }: { cluster: Cluster }) {
  const { branches = [] } = cluster.status ?? {};
  if (branches.length === 0) return null;
  const ofConcern = branchesOfConcern(branches);
  const classOf = (branch: BranchStatus): string =>
    ofConcern.includes(branch) ? 'concern' : branch.absentSinceMs === null ? 'connected' : 'away';
  return (
    <section class="branches" aria-label="Branches">
      <h3>{branchSummary(branches)}</h3>
      <div class="chips">
        {branches.map((branch) => (
          <button
            key={branch.name}
            type="button"
            class={classOf(branch)}
            title={concernsOf(branch) || describeLink(branch)}
            aria-pressed={cluster.shownBranches.includes(branch.name)}
            onClick={() => cluster.toggleBranch(branch.name)}
          >
            {branch.name}
          </button>
        ))}
      </div>
      <ul>
        {branches
          .filter(({ name }) => cluster.shownBranches.includes(name))
          .map((branch) => (
            <BranchView key={branch.name} cluster={cluster} branch={branch} />
          ))}
      </ul>
    </section>
  );
}

function describeLink(branch: BranchStatus): string {
  if (branch.absentSinceMs !== null) return describeLag(branch) ?? '';
  return branch.relay === null ? 'connected' : `gossips through ${branch.relay}`;
}

function BranchView({ cluster, branch }: { cluster: Cluster; branch: BranchStatus }) {
  const { name, absentSinceMs } = branch;
  const address = cluster.disturbed?.branches?.[name];
  const concerns = concernsOf(branch);
  return (
    <li class={absentSinceMs === null ? '' : 'gone'} data-branch={name}>
      <div class="head">
        <b>{name}</b>
        {address === undefined ? null : <a href={`http://${address}/`}>{address}</a>}
      </div>
      <p class="hint">
        {describeLink(branch)}
        {branch.hearsayVersion == null ? null : `; hearsay ${branch.hearsayVersion}`}
      </p>
      {concerns === '' ? null : <p class="problem">{concerns}</p>}
      {address === undefined ? null : (
        <Buttons cluster={cluster} name={name} breaks={CLOSE} start={OPEN} switches={['cutOff']} />
      )}
    </li>
  );
}
