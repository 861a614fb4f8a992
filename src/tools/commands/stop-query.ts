import { printable, printableJson } from '../../base/text/printable.js';
import { longQueryText } from '../../client/status/long-queries.js';
import { argument } from '../../platform/flags/options.js';
import { command, JSON_OUTPUT } from '../cli/command.js';
import { CLUSTER, printAnswer } from '../cli/reach.js';

export const stopQueryCommand = command({
  about: 'stops a long query that "hearsay status" lists',
  notes: ['The caller of the query gets TOO_LARGE, and does not retry.'],
  options: {
    id: argument('ID', 'the id of the query, such as rm-1:3').required(),
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  run: ({ id, cluster, json }, surroundings) =>
    printAnswer({ cluster, json }, surroundings, async (client) => {
      const stopped = await client.stopQuery(id);
      const caller = stopped.user === '' ? '' : `; its user is ${stopped.user}`;
      return json
        ? printableJson(stopped)
        : printable(`stopped ${longQueryText(stopped)}${caller}`);
    }),
});
