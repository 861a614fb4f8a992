import { printableJson } from '../../base/text/printable.js';
import { STATUS_MEANINGS } from '../../client/status/member-notes.js';
import { statusTable } from '../lines/status-table.js';
import { argument, toggle, usageError } from '../../platform/flags/options.js';
import { either, processName, valueType } from '../../platform/flags/values.js';
import { command, JSON_OUTPUT } from '../cli/command.js';
import { CLUSTER, printAnswer } from '../cli/reach.js';

const STATUSES = ['ACTIVE', 'OVERLOADED', 'OFFLINE', 'random', 'auto'] as const;
const CHOICES = STATUSES.map((status) => status.toLowerCase());

const statusInAnyCase = {
  ...valueType(either(CHOICES), (typed) => STATUSES[CHOICES.indexOf(typed.toLowerCase())]),
  suggestions: CHOICES,
};

export const statusCommand = command({
  about: 'shows all replicas and front ends, and can set the status of a replica',
  notes: [
    ...STATUSES.map((status) => `${status}: ${STATUS_MEANINGS[status]}.`),
    'A status that you set lasts until you change it or the replica restarts. The table marks it ' +
      'with (manual) or (random). An OFFLINE primary hands its role over at once, and an OVERLOADED primary after 5 s.',
    'LAG counts the records that a replica lacks. IN SYNC says whether the replica ' +
      'serves fresh reads. Of the front ends, only the one that answered shows its PID.',
    'The STATE column is a hash of the whole state of each replica. It shows "-" while a replica is ' +
      'still hashing a large state: run the command again.',
    'In a pipe or a file, the table has the words that scripts parse: COUNTED, (hand), !0 for order, and the whole number of the epoch.',
    'Branches get one summary, and a row only if they need attention. A closed branch is no fault.',
  ],
  options: {
    name: argument('NAME', 'the replica to change', processName),
    value: argument(CHOICES.join('|'), 'the new status', statusInAnyCase),
    branches: toggle('--branches', 'list every branch'),
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  check({ name, value }) {
    if (name === undefined || value !== undefined) return;
    throw usageError(`the new status of ${name} is missing: ${CHOICES.join('|')}`);
  },

  run: ({ name, value, branches, cluster, json }, surroundings) =>
    printAnswer({ cluster, json }, surroundings, async (client) => {
      if (name !== undefined && value !== undefined) await client.setStatus(name, value);
      const status = await client.status({ hash: true });
      if (json) return printableJson(status);
      return statusTable(client.service, status, branches, surroundings.stdout.isTTY === true);
    }),
});
