import { printableJson } from '../../base/text/printable.js';
import { flag, toggle } from '../../platform/flags/options.js';
import { changesIn } from '../../wire/history/batch.js';
import { command } from '../cli/command.js';
import { CLUSTER, reach } from '../cli/reach.js';
import { outputStream } from '../cli/streams.js';

export const changesCommand = command({
  about: 'prints the executed updates as JSON lines',
  notes: [
    'The replicas need --keep-history. Each line has a cursor, from which a later call can continue.',
    'Exit status: 0 done, 1 the cursor is too old or no history is kept, 2 wrong cursor, 3 unavailable (safe to repeat).',
  ],
  options: {
    after: flag(
      '--after CURSOR',
      'start after this change or backup (default: at the oldest update kept)',
    ),
    follow: toggle('--follow', 'keep printing new changes until Ctrl-C'),
    cluster: CLUSTER,
  },

  async run({ after, follow, cluster }, surroundings) {
    const output = outputStream('-', surroundings);
    const client = await reach(cluster, {}, surroundings);
    const ending = new AbortController();
    const { signal } = ending;
    // Without --follow, status 0 promises that the output is complete.
    if (follow) {
      surroundings.onEndSignal(() => ending.abort());
      surroundings.onOutputClosed(() => ending.abort());
    }
    try {
      for await (const batch of client.changeBatches({ after, follow, signal })) {
        const lines = changesIn(batch).map((change) => `${printableJson(change)}\n`);
        await output?.write([Buffer.from(lines.join(''))]);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      await client.close();
    }
    return 0;
  },
});
