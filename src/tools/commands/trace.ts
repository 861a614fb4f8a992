import { HearsayError } from '../../base/errors.js';
import { printable, printableJson } from '../../base/text/printable.js';
import { argument } from '../../platform/flags/options.js';
import { isCalled } from '../../platform/observe/event-filter.js';
import { eventForScreen } from '../../platform/observe/text.js';
import { type Way, wayLines, Ways } from '../../platform/observe/ways.js';
import { command, JSON_OUTPUT } from '../cli/command.js';
import { CLUSTER, printAnswer } from '../cli/reach.js';
import { recentEvents } from './log.js';

export const traceCommand = command({
  about: 'shows the path of one update through the cluster',
  options: {
    id: argument('ID', 'the update\'s id from "hearsay log" (default: the latest update)').default(
      null,
    ),
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  run: ({ id, cluster, json }, surroundings) =>
    printAnswer({ cluster, json }, surroundings, async (client) => {
      const events = await recentEvents(client, surroundings.scheduler);
      const ways = new Ways();
      for (const event of events) ways.add(event);
      const way = findUpdate([...ways.all()], id);
      const past = [...ways.pastOf(way.id)]
        .map((each) => ways.get(each))
        .filter((each) => each !== null);
      const own = events.filter((event) => event.id === way.id);
      if (json) return printableJson(jsonOf(way, past));
      return wayLines(way, past, surroundings.stdout.isTTY === true ? own.map(eventForScreen) : own)
        .map((line) => printable(line))
        .join('\n');
    }),
});

/** Finds the update with this id, or the latest update. */
function findUpdate(ways: readonly Way[], id: string | null): Way {
  const found = id === null ? ways.slice(-1) : ways.filter((way) => isCalled(way.id, id));
  const [way] = found;
  if (way === undefined) {
    const what = id === null ? 'no update is' : `no update ${id} is`;
    throw new HearsayError(
      'INVALID',
      `${what} among the recent events of the cluster; "hearsay log" lists the recent updates`,
    );
  }
  if (found.length > 1) {
    const names = found.map((each) => each.id).join(', ');
    throw new HearsayError('INVALID', `${id} may be any of ${names}: type more of the id`);
  }
  return way;
}

const jsonOf = (way: Way, past: readonly Way[]): unknown => ({
  id: way.id,
  operation: way.operation,
  beganMs: way.beganMs,
  doneMs: way.doneMs,
  taken: way.taken,
  executed: way.executed,
  past: past.map(({ id }) => id),
});
