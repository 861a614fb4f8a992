/** Workloads on merged tables: all clients edit the same few rows, with every kind of write. */

import type { Random } from '../../../src/base/random.js';
import type { TableWrite } from '../../check/boards-model.js';
import { type Play, queryOptions, type Step, updateOptions, type Workload } from './workload.js';

/** Clients then move to the next board, so answers stay short and later writes hide fewer mistakes. */
const EDITS_PER_BOARD = 16;

const METHODS = ['put', 'ensure', 'ensure', 'patch', 'patch', 'add', 'add', 'remove'] as const;

function drawWrite(random: Random, tag: string): TableWrite {
  const method = random.chance(1, 10) ? 'removeAll' : random.pick(METHODS);
  const table = method === 'add' ? 'cards' : random.pick(['cards', 'cards', 'notes'] as const);
  const some = (values: TableWrite['values']): TableWrite['values'] =>
    Object.fromEntries(Object.entries(values).filter(() => random.chance(2, 3)));
  const columns = some({ done: random.chance(1, 2), owner: random.pick([tag, null]) });
  const values = {
    put: { ...columns, title: tag },
    ensure: { ...columns, title: tag },
    patch: { ...columns, ...some({ title: tag }) },
    add: some({ likes: 1 + random.below(99), views: random.below(99) - 50 }),
    remove: {},
    removeAll: {},
  }[method];
  const id = random.pick(method === 'removeAll' ? ['', 'a', 'a', 'b'] : ['a', 'a', 'a', 'a2', 'b']);
  return { method, table, id, values };
}

/** With payments, every second edit is forced, and some of those refuse after they have written. */
function playOnBoards(hasPayments: boolean): Play {
  let edits = 0;
  const newest = (): number => Math.floor(edits / EDITS_PER_BOARD);
  const edit: Step = async (player) => {
    const { caller, random } = player;
    const [board, tag] = [newest(), player.newValue()];
    const writes = Array.from({ length: 1 + random.below(3) }, () => drawWrite(random, tag));
    edits++;
    const args = { board, tag, writes, ifMissing: edits % 3 === 0 ? 'refuse' : 'skip' };
    if (hasPayments && random.chance(1, 2))
      await caller.update(
        'pay',
        { ...args, isDeclined: random.chance(1, 5) },
        updateOptions(player),
      );
    else await caller.update('edit', args, updateOptions(player));
  };
  const read: Step = async (player) => {
    const { caller, random } = player;
    const board = Math.max(0, newest() - random.pick([0, 0, 0, 1]));
    await caller.query(random.pick(['board', 'board', 'rows']), { board }, queryOptions(player));
  };
  const readAll: Step = async ({ caller, timeoutMs }) => {
    for (let board = 0; board <= newest(); board++) {
      await caller.query('board', { board }, { consistency: 'fresh', timeoutMs });
    }
  };
  return { steps: [edit, read], readAll };
}

export const mergedRows: Workload = {
  name: 'merged rows',
  service: 'boards',
  isForced: false,
  begin: () => playOnBoards(false),
};

export const paidRows: Workload = {
  name: 'paid rows',
  service: 'boards',
  isForced: true,
  begin: () => playOnBoards(true),
};
