import { HearsayError } from '../../base/errors.js';
import { shortened } from '../../base/phrases.js';
import { printable, printableJson } from '../../base/printable.js';
import { type HeldUpdate, listUnsettled, settleUpdates } from '../../client/unsettled-updates.js';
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
    'An update from the moment of the cut may have taken effect already. A discarded update is lost.',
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
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  check({ action, id, all }) {
    if (action === 'list' && id !== undefined) throw usageError('unsettled list takes no id');
    if (action !== 'list' && all === (id !== undefined))
      throw usageError(`unsettled ${action} needs either the id of an update or --all`);
  },

  run: ({ action, id, cluster, json }, surroundings) =>
    printAnswer({ cluster, json }, surroundings, async (client) => {
      const listing = await listUnsettled(client);
      for (const name of listing.unreachable)
        surroundings.stderr.write(`warning: ${name} cannot be reached, and may hold more\n`);
      if (action === 'list') {
        if (json) return printableJson(listing);
        return listing.updates.map(describe).join('\n\n') || 'no unsettled updates';
      }
      const named = listing.updates.filter((update) => update.id === (id ?? update.id));
      const chosen = named.filter(({ isForced }) => action === 'discard' || isForced !== true);
      if (chosen.length < named.length) {
        const why = `${named.length - chosen.length} forced updates cannot be resubmitted: repeat them through your application, and discard them here`;
        if (id !== undefined) throw new HearsayError('INVALID', why);
        surroundings.stderr.write(`warning: ${why}\n`);
      }
      if (id !== undefined && chosen.length === 0)
        throw new HearsayError('INVALID', `${id} is not in the list of "hearsay unsettled"`);
      await settleUpdates(client, action, chosen);
      if (json) return printableJson({ [DONE[action]]: chosen.map((update) => update.id) });
      return `${chosen.length} ${DONE[action]}`;
    }),
});

function describe(update: HeldUpdate): string {
  const { id, operation, args, user, timeMs, replicas, isForced } = update;
  const lines = [
    isForced === true ? `${id} (forced, and lost in a restore)` : id,
    `  update  ${operation} ${shortened(JSON.stringify(args), SHOWN_LENGTH)}`,
    `  sent    ${new Date(timeMs).toISOString()}${user === '' ? '' : ` by ${user}`}`,
    `  kept at ${replicas.join(', ')}`,
  ];
  return lines.map((line) => printable(line)).join('\n');
}
