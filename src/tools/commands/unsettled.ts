import { HearsayError } from '../../base/errors.js';
import { shortened } from '../../base/text/phrases.js';
import { printable, printableJson } from '../../base/text/printable.js';
import {
  type HeldUpdate,
  listUnsettled,
  settleUpdates,
} from '../../client/admin/unsettled-updates.js';
import { argument, toggle, usageError } from '../../platform/flags/options.js';
import { oneOf } from '../../platform/flags/values.js';
import { command, JSON_OUTPUT } from '../cli/command.js';
import { CLUSTER, printAnswer } from '../cli/reach.js';

/** Characters of arguments on a screen; `--json` has all of them. */
const SHOWN_LENGTH = 300;

const DONE = { resubmit: 'resubmitted', discard: 'discarded' } as const;

export const unsettledCommand = command({
  about: 'lists, resubmits or discards updates that returned too late',
  notes: [
    'A resubmitted update gets the present write time, so it wins over later edits and removals.',
    'The list marks each update that may have taken effect already, and "resubmit --all" skips those updates.',
    'A discarded update is lost.',
    'Exit status: 0 done, 2 no such update, 3 outcome unknown (safe to repeat).',
  ],
  options: {
    action: argument(
      'list|resubmit|discard',
      'the action',
      oneOf(['list', 'resubmit', 'discard']),
    ).default('list'),
    id: argument('ID', 'the update; put -- before an id that begins with a dash'),
    all: toggle('--all', 'resubmit or discard every unsettled update, oldest first'),
    includeMarked: toggle(
      '--include-marked',
      'with resubmit --all: include the updates that may have taken effect',
    ),
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  check({ action, id, all, includeMarked }) {
    if (includeMarked && !(all && action === 'resubmit'))
      throw usageError('--include-marked is for resubmit --all');
    if (action === 'list' && id !== undefined) throw usageError('unsettled list takes no id');
    if (action !== 'list' && all === (id !== undefined))
      throw usageError(`unsettled ${action} needs either the id of an update or --all`);
  },

  run: ({ action, id, includeMarked, cluster, json }, surroundings) =>
    printAnswer({ cluster, json }, surroundings, async (client) => {
      const warn = (line: string): void => void surroundings.stderr.write(`warning: ${line}\n`);
      const listing = await listUnsettled(client);
      for (const name of listing.unreachable) warn(`${name} cannot be reached, and may hold more`);
      if (action === 'list') {
        if (json) return printableJson(listing);
        return listing.updates.map(describe).join('\n\n') || 'no unsettled updates';
      }
      const named = listing.updates.filter((update) => update.id === (id ?? update.id));
      if (id !== undefined && named.length === 0)
        throw new HearsayError('INVALID', `${id} is not in the list of "hearsay unsettled"`);
      const isOne = id !== undefined;
      const chosen =
        action === 'discard' ? named : toResubmit(named, { isOne, includeMarked, warn });
      await settleUpdates(client, action, chosen);
      const settled = new Set(chosen.map((update) => update.id));
      const skipped = named.map((update) => update.id).filter((each) => !settled.has(each));
      if (json)
        return printableJson({
          [DONE[action]]: [...settled],
          ...(skipped.length > 0 && { skipped }),
        });
      return `${chosen.length} ${DONE[action]}`;
    }),
});

interface Choice {
  /** The operator has named the update by its id. */
  readonly isOne: boolean;
  readonly includeMarked: boolean;
  readonly warn: (line: string) => void;
}

/** Leaves out the updates that cannot run again, and those that might take effect twice (rule D14). */
function toResubmit(
  named: readonly HeldUpdate[],
  { isOne, includeMarked, warn }: Choice,
): HeldUpdate[] {
  const causal = named.filter(({ isForced }) => isForced !== true);
  if (causal.length < named.length) {
    const why = `${named.length - causal.length} forced updates cannot be resubmitted: repeat them through your application, and discard them here`;
    if (isOne) throw new HearsayError('INVALID', why);
    warn(why);
  }
  if (isOne || includeMarked) return causal;
  const chosen = causal.filter(({ effect }) => effect === 'none');
  if (chosen.length < causal.length)
    warn(
      `${causal.length - chosen.length} updates stay listed, because they may have taken effect already: check your data, then discard or resubmit each by its id, or add --include-marked`,
    );
  return chosen;
}

function describe(update: HeldUpdate): string {
  const { id, operation, args, user, timeMs, replicas, isForced, effect } = update;
  const note =
    isForced === true ? 'forced, and lost in a restore' : 'may have taken effect already';
  const lines = [
    effect === 'none' ? id : `${id} (${note})`,
    `  update  ${operation} ${shortened(JSON.stringify(args), SHOWN_LENGTH)}`,
    `  sent    ${new Date(timeMs).toISOString()}${user === '' ? '' : ` by ${user}`}`,
    `  kept at ${replicas.join(', ')}`,
  ];
  return lines.map((line) => printable(line)).join('\n');
}
