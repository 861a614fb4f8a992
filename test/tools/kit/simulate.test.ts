import { expect } from 'chai';
import { z } from 'zod';
import type { Database } from '../../../src/platform/ports/database.js';
import { type Refusal, refuse } from '../../../src/base/refusal.js';
import type { Json } from '../../../src/engine/contract/contract.js';
import { defineService, type Service } from '../../../src/engine/service/define.js';
import { hungry } from '../../../src/services/hungry/hungry.js';
import { simulate } from '../../../src/testing.js';
import type { Workload } from '../../../src/tools/kit/workload.js';
import { randomHungryUpdate } from '../../services/hungry/random-hungry-update.js';

const LAST_WRITER = `
  INSERT INTO notes (topic, text, stamp) VALUES (?, ?, ?)
  ON CONFLICT DO UPDATE SET text = excluded.text, stamp = excluded.stamp
  WHERE excluded.stamp > stamp`;

const BY_ARRIVAL = LAST_WRITER.replace(/WHERE.*/, '');

interface Parts {
  readonly write?: (db: Database, topic: string, text: string, stamp: string) => void;
  readonly take?: (db: Database) => Json | Refusal;
  readonly read?: (db: Database) => Json;
}

const writeWith =
  (sql: string): NonNullable<Parts['write']> =>
  (db, topic, text, stamp) =>
    void db.run(sql, [topic, text, stamp]);

const leftIn = (db: Database): number =>
  db.get<{ left: number }>('SELECT left FROM cakes')?.left ?? 3;

const setLeft = (db: Database, left: number): null => {
  db.run('REPLACE INTO cakes VALUES (0, ?)', [left]);
  return null;
};

/** A board of notes, by the last writer, and three cakes. */
const board = ({
  write = writeWith(LAST_WRITER),
  take = (db) => (leftIn(db) === 0 ? refuse('there is none left') : setLeft(db, leftIn(db) - 1)),
  read = leftIn,
}: Parts = {}) =>
  defineService({
    name: 'board',
    version: 1,
    schema: {
      causal: 'CREATE TABLE notes (topic TEXT PRIMARY KEY, text, stamp) WITHOUT ROWID',
      forced: 'CREATE TABLE cakes (key INTEGER PRIMARY KEY, left) WITHOUT ROWID',
    },
    visibleState: [
      'SELECT topic, text FROM notes ORDER BY topic',
      'SELECT left FROM cakes ORDER BY key',
    ],
    queries: {
      cakes: { about: 'How many', anonymous: true, args: z.object({}), run: read },
      note: {
        about: 'One note',
        anonymous: true,
        args: z.object({ topic: z.string() }),
        run: (db, { topic }) =>
          db.get<{ text: string }>('SELECT text FROM notes WHERE topic = ?', [topic])?.text ?? null,
      },
    },
    updates: {
      write: {
        about: 'Write a note',
        anonymous: true,
        ordering: 'causal',
        logs: 'call',
        args: z.object({ topic: z.string(), text: z.string() }),
        apply: (db, { topic, text }, { stamp }) => write(db, topic, text, stamp),
      },
      take: {
        about: 'Take a cake',
        anonymous: true,
        ordering: 'forced',
        args: z.object({}),
        apply: (db) => take(db),
      },
    },
  });

type Board = ReturnType<typeof board>;

const workload: Workload<Board> = {
  makeUpdate: (random) =>
    random.pick([
      { operation: 'write', args: { topic: 'tea', text: random.pick(['green', 'black']) } },
      { operation: 'write', args: { topic: 'tea', text: random.nonce(3) } },
      { operation: 'take', args: {} },
    ]),
};

/** Returns the message of the first failing seed. About every second seed shows a divergence. */
async function storyOf(service: Board, used: Workload<Board> = workload): Promise<string> {
  const outcome = await simulate(service, used, { seeds: 8 }).catch((error: unknown) => error);
  if (!(outcome instanceof Error)) throw new Error(`found nothing: ${JSON.stringify(outcome)}`);
  return outcome.message;
}

describe('simulate', () => {
  const wrong = board({ write: writeWith(BY_ARRIVAL) });
  let searched: Promise<string> | undefined;
  const divergence = (): Promise<string> => (searched ??= storyOf(wrong));

  it('finds nothing in a service that is right, and says what it tried', async () => {
    const tried = await simulate(board(), workload, { seeds: 2 });
    expect(tried.seeds).to.equal(2);
    for (const count of [tried.updates, tried.queries, tried.faults]) {
      expect(count).to.be.greaterThan(2);
    }
  });

  it('tells who wrote what, when replicas heard of it, and where they differ', async () => {
    const story = await divergence();
    const [heading, updates, times, ends] = story.split('\n\n');
    expect(heading).to.match(
      /^board does not converge: (rm-\d) and (?!\1)rm-\d executed the same updates and are in different states\.$/,
    );
    expect(updates).to.match(/^ {2}#1 {2}write \{.*\}, written by client-\d\n {2}#2 {2}write .*$/);
    for (const number of ['#1', '#2']) {
      expect(times?.match(RegExp(`rm-\\d executes ${number}`, 'g'))).to.have.length(2);
    }
    expect(ends).to.match(
      /^rm-\d executed (#\d) (#\d); only there:\n {2}\{"topic".*\nrm-\d executed \2 \1; only there:\n {2}\{"topic".*$/,
    );
  });

  it('plays the same again when it is given the seed', async () => {
    const story = await divergence();
    const [, seed] = /simulate\(service, workload, \{ seed: (\d+) \}\)$/.exec(story) ?? [];
    const again = await simulate(wrong, workload, { seed: Number(seed) }).catch(String);
    expect(again).to.equal(`SimulationError: ${story}`);
  });

  it('tells which promise is broken, and by which updates', async () => {
    const greedy = board({ take: (db) => setLeft(db, leftIn(db) - 1) });
    const story = await storyOf(greedy, {
      ...workload,
      promises: { 'no cake is taken that is not there': (ask) => Number(ask('cakes')) >= 0 },
    });
    expect(story).to.match(
      /^board, at rm-\d: after #4 a promise is broken: no cake is taken that is not there\n\n(?: {2}#\d {2}take .*, forced\n){4}\n/,
    );
  });

  /** Other mistakes, and what is said of them. */
  const mistakes: [mistake: string, parts: Parts, told: RegExp][] = [
    [
      'an update that throws on a state that was not expected',
      {
        write(db, topic, text, stamp) {
          db.run('INSERT INTO notes (topic, text, stamp) VALUES (?, ?, ?)', [topic, text, stamp]);
        },
      },
      /^board, at rm-\d: apply of #2 throws, .*UNIQUE constraint.*\n\n {2}#1 .*\n {2}#2 .*\n\n/,
    ],
    [
      'an update that depends on more than the state',
      {
        write: (
          (count) => (db, topic) =>
            void db.run(LAST_WRITER, [topic, count++, 'z'])
        )(0),
      },
      /^board is not deterministic: [^]*not at a clock, chance or a variable/,
    ],
    [
      'a query that throws',
      {
        read() {
          throw new TypeError('nothing there');
        },
      },
      /^board, at rm-\d: cakes \{\} throws: TypeError: nothing there\n/,
    ],
  ];
  for (const [mistake, parts, told] of mistakes) {
    it(`finds ${mistake}`, async () => {
      expect(await storyOf(board(parts))).to.match(told);
    });
  }

  it('takes what a lookup would find with the arguments', async () => {
    const tried = await simulate<Service>(hungry, { makeUpdate: randomHungryUpdate }, { seed: 3 });
    expect(tried.updates).to.be.greaterThan(0);
  });

  it('refuses a workload or options that would prove nothing', async () => {
    const draw = (operation: string, args: object) =>
      storyOf(board(), { makeUpdate: () => ({ operation, args }) as never });
    expect(await draw('wirte', {})).to.match(
      /^makeUpdate drew wirte \{\}, which the service does not take: .*write/,
    );
    expect(await draw('write', { topic: 1 })).to.match(
      /^makeUpdate drew write \{"topic":1\}, .*topic/,
    );
    const sold = board({ take: () => refuse('sold out') });
    const taking: Workload<Board> = { makeUpdate: () => ({ operation: 'take', args: {} }) };
    expect(await simulate(sold, taking, { seed: 1 }).catch(String)).to.match(
      /this proves nothing: no update from makeUpdate succeeded \(take \{\}: sold out\)$/,
    );
    const outcome = simulate(board(), workload, { seeds: 0 }).catch(String);
    expect(await outcome).to.match(/seeds must be a whole number from 1 to \d+, not 0$/);
  });
});
