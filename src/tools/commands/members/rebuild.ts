import { argument, flag } from '../../../platform/flags/options.js';
import { processName } from '../../../platform/flags/values.js';
import { command, JSON_OUTPUT } from '../../cli/command.js';
import { changeMembers, CLUSTER } from '../../cli/reach.js';

export const rebuildCommand = command({
  about: "replaces a diverged replica's state with that of another member",
  notes: [
    'The replica hands over its updates, leaves and rejoins. No acknowledged update is lost.',
    'All members must be up. If you interrupt the command, the rebuild continues.',
  ],
  options: {
    name: argument('NAME', 'the name of the replica to rebuild', processName).required(),
    from: flag('--from PEER', 'the member whose state to keep', processName).required(),
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  run({ name, from, cluster, json }, surroundings) {
    return changeMembers({ cluster, json }, surroundings, async (client) => {
      const { members } = await client.status();
      if (members.length === 2) {
        surroundings.stderr.write(
          'with two members, new updates have only one copy during a rebuild\n',
        );
      }
      return client.rebuild(name, { from });
    });
  },
});
