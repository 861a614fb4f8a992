import { HearsayError } from '../../base/errors.js';
import { shortened } from '../../base/text/phrases.js';
import {
  type FailedListing,
  type ListedUpdate,
  listFailed,
  resolveFailed,
} from '../../client/admin/failed-updates.js';
import { printable, printableJson } from '../../base/text/printable.js';
import { argument, toggle, usageError } from '../../platform/flags/options.js';
import { oneOf } from '../../platform/flags/values.js';
import { DROPPED } from '../../wire/failed-updates.js';
import { command, JSON_OUTPUT } from '../cli/command.js';
import { CLUSTER, printAnswer } from '../cli/reach.js';
import { pause } from '../../platform/runtime/retry.js';

/** Characters of arguments and errors on a screen; `--json` has all of them. */
const SHOWN_LENGTH = 300;

const DONE = { retry: 'retried', discard: 'discarded' } as const;

export const failedCommand = command({
  about: 'lists, retries or discards causal updates whose apply failed',
  notes: [
    'Deploy the fixed service to all replicas before you retry. An update takes effect once, however often you retry it.',
    'Exit status: 0 done, 1 an update failed again, 2 no such update, 3 outcome unknown (safe to repeat).',
  ],
  options: {
    action: argument(
      'list|retry|discard',
      'the action',
      oneOf(['list', 'retry', 'discard']),
    ).default('list'),
    id: argument(
      'ID',
      'the update to retry or discard; put -- before an id that begins with a dash',
    ),
    all: toggle('--all', 'retry or discard every failed update, oldest first'),
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  check({ action, id, all }) {
    if (action === 'list' && id !== undefined) throw usageError('failed list takes no id');
    if (action !== 'list' && all === (id !== undefined)) {
      throw usageError(`failed ${action} needs either the id of an update or --all`);
    }
  },

  async run({ action, id, cluster, json }, surroundings) {
    const { scheduler, stderr } = surroundings;
    let stillFailed: readonly ListedUpdate[] = [];
    const exitStatus = await printAnswer({ cluster, json }, surroundings, async (client) => {
      const listing = await listFailed(client);
      for (const name of listing.unreachable) {
        stderr.write(`warning: ${name} cannot be reached, and may hold further failed updates\n`);
      }
      if (action === 'list') {
        return json
          ? printableJson(listing)
          : listing.updates.map(describe).join('\n\n') || 'no failed updates';
      }
      const chosen = chosenIds(listing, action, id);
      const after = await resolveFailed(client, action, [...chosen], (ms) => pause(scheduler, ms));
      stillFailed = after.updates.filter((update) => chosen.has(update.id));
      for (const update of stillFailed) chosen.delete(update.id);
      if (json) return printableJson({ [DONE[action]]: [...chosen], stillFailed });
      const summary = `${chosen.size} ${DONE[action]}, ${stillFailed.length} still failed`;
      return [...stillFailed.map(describe), summary].join('\n\n');
    });
    return stillFailed.length > 0 ? 1 : exitStatus;
  },
});

function chosenIds(
  { updates }: FailedListing,
  action: keyof typeof DONE,
  id: string | undefined,
): Set<string> {
  const open = updates.filter(({ error }) => action === 'discard' || !error.startsWith(DROPPED));
  if (id === undefined) return new Set(open.map((update) => update.id));
  if (updates.some((update) => update.id === id)) return new Set([id]);
  throw new HearsayError('INVALID', `${id} is not a failed update; "hearsay failed" lists them`);
}

function describe({ id, operation, args, user, timeMs, replicas, error }: ListedUpdate): string {
  const lines = [
    id,
    `  update    ${operation} ${shortened(JSON.stringify(args), SHOWN_LENGTH)}`,
    `  sent      ${new Date(timeMs).toISOString()}${user === '' ? '' : ` by ${user}`}`,
    `  failed at ${replicas.join(', ')}`,
    `  error     ${shortened(error, SHOWN_LENGTH)}`,
  ];
  return lines.map((line) => printable(line)).join('\n');
}
