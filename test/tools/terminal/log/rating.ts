/** What one rating came to at four replicas, as their processes told it; a run of the program noted it. */

import type { TraceEvent } from '../../../../src/wire/messages.js';

/** Milliseconds, host, event, id, from or to whom, timestamp before and after, detail. */
const RATING = `
0 | fe-1 | check rate | 7 | →rm-2 rm-1 rm-4 | 0 | - | auto
1 | rm-1 | check rate | 7 | ←fe-1 | 0 | rm-1.a~1=1,rm-2.b~1=1 | -
7 | rm-2 | check rate | 7 | ←fe-1 | 0 | rm-2.b~1=1,rm-1.a~1=1 | -
14 | rm-4 | check rate | 7 | ←fe-1 | 0 | rm-1.a~1=1,rm-2.b~1=1 | -
30 | fe-1 | check rate done | 7 | ←rm-1 | 0 | rm-1.a~1=1,rm-2.b~1=1 | fresh
30 | fe-1 | update rate | session:1 | →rm-2 rm-1 | 0 | - | -
31 | rm-1 | accepted rate | session:1 | ←fe-1 | 0 | rm-1.a~1=2 | -
31 | rm-1 | executed rate | session:1 | ←rm-1.a~1 | rm-1.a~1=1,rm-2.b~1=1 | rm-1.a~1=2,rm-2.b~1=1 | -
31 | rm-2 | accepted rate | session:1 | ←fe-1 | 0 | rm-2.b~1=2 | -
32 | rm-1 | gossip sent | rm-1.a~1:2 | →rm-2 | - | rm-1.a~1=2,rm-2.b~1=1 | 1 record without body
32 | rm-1 | gossip sent | rm-1.a~1:2 | →rm-4 | - | rm-1.a~1=2,rm-2.b~1=1 | 1 record without body
32 | rm-1 | gossip sent | rm-1.a~1:2 | →rm-3 | - | rm-1.a~1=2,rm-2.b~1=1 | 1 record without body
32 | rm-2 | executed rate | session:1 | ←rm-2.b~1 | rm-2.b~1=1,rm-1.a~1=1 | rm-2.b~1=2,rm-1.a~1=1 | -
32 | rm-2 | gossip sent | rm-2.b~1:2 | →rm-1 | - | rm-2.b~1=2,rm-1.a~1=1 | 1 record without body
32 | rm-2 | gossip sent | rm-2.b~1:2 | →rm-4 | - | rm-2.b~1=2,rm-1.a~1=1 | 1 record
32 | rm-2 | gossip sent | rm-2.b~1:2 | →rm-3 | - | rm-2.b~1=2,rm-1.a~1=1 | 1 record
42 | rm-3 | gossip received | rm-2.b~1:2 | ←rm-2 | rm-1.a~1=1,rm-2.b~1=1 | rm-1.a~1=1,rm-2.b~1=2 | 1 record, 1 stored
42 | rm-3 | executed rate | session:1 | ←rm-2.b~1 | rm-1.a~1=1,rm-2.b~1=1 | rm-1.a~1=1,rm-2.b~1=2 | -
49 | rm-1 | gossip received | rm-2.b~1:2 | ←rm-2 | rm-1.a~1=2,rm-2.b~1=1 | rm-1.a~1=2,rm-2.b~1=2 | 1 record without body, 1 stored
49 | rm-1 | merged second record | session:1 | ←rm-2.b~1 | rm-1.a~1=2,rm-2.b~1=1 | rm-1.a~1=2,rm-2.b~1=2 | -
53 | rm-2 | gossip received | rm-1.a~1:2 | ←rm-1 | rm-2.b~1=2,rm-1.a~1=1 | rm-2.b~1=2,rm-1.a~1=2 | 1 record without body, 1 stored
53 | rm-2 | merged second record | session:1 | ←rm-1.a~1 | rm-2.b~1=2,rm-1.a~1=1 | rm-2.b~1=2,rm-1.a~1=2 | -
57 | rm-4 | gossip received | rm-2.b~1:2 | ←rm-2 | rm-1.a~1=1,rm-2.b~1=1 | rm-1.a~1=1,rm-2.b~1=2 | 1 record, 1 stored
57 | rm-4 | executed rate | session:1 | ←rm-2.b~1 | rm-1.a~1=1,rm-2.b~1=1 | rm-1.a~1=1,rm-2.b~1=2 | -
58 | rm-4 | gossip received | rm-1.a~1:2 | ←rm-1 | rm-1.a~1=1,rm-2.b~1=2 | rm-1.a~1=2,rm-2.b~1=2 | 1 record without body, 1 stored
58 | rm-4 | merged second record | session:1 | ←rm-1.a~1 | rm-1.a~1=1,rm-2.b~1=2 | rm-1.a~1=2,rm-2.b~1=2 | -
65 | fe-1 | update rate done | session:1 | ←rm-1 rm-2 | 0 | rm-1.a~1=2 | -
67 | rm-3 | gossip received | rm-1.a~1:2 | ←rm-1 | rm-1.a~1=1,rm-2.b~1=2 | rm-1.a~1=2,rm-2.b~1=2 | 1 record without body, 1 stored
67 | rm-3 | merged second record | session:1 | ←rm-1.a~1 | rm-1.a~1=1,rm-2.b~1=2 | rm-1.a~1=2,rm-2.b~1=2 | -
`;

const timestamp = (text = '-') =>
  text === '-'
    ? null
    : Object.fromEntries(
        text
          .split(',')
          .filter((entry) => entry !== '0')
          .map((entry) => entry.split('='))
          .map(([origin = '', count]) => [origin, Number(count)]),
      );

/** The events, the first of them at `startMs`. */
export function eventsOfRating(startMs: number): TraceEvent[] {
  return RATING.trim()
    .split('\n')
    .map((line) => {
      const [ms, host = '', event = '', id = '', way = '', ...more] = line.split(' | ');
      const [before, after] = [timestamp(more[0]), timestamp(more[1])];
      const [, , detail = '-'] = more;
      return {
        ...{ at: startMs + Number(ms), host, event, id },
        ...(way.startsWith('←') ? { from: way.slice(1) } : { to: way.slice(1) }),
        ...(before === null ? {} : { before }),
        ...(after === null ? {} : { after }),
        ...(detail === '-' ? {} : { detail }),
      };
    });
}
