/** Bugs in the checkpoints of a state on pages (rule A14). */

import type * as recovery from '../../src/server/replica/disk/recovery.js';
import type * as paged from '../../src/engine/sqlite/pages/paged-database.js';
import type { Mutant } from './mutant.js';
import { wrap } from './wrappers.js';

const PAGED = 'src/engine/sqlite/pages/paged-database.ts';
const test = { file: 'test/world/state/checkpoints.test.ts', title: 'wherever it dies' };

export const CHECKPOINT_MUTANTS: readonly Mutant[] = [
  {
    id: 'checkpoint-dropped-in-move',
    rule: 'A14',
    about: 'a state that moves into memory loses its pages before the journal has a snapshot',
    wrappers: [
      wrap<typeof recovery>('src/server/replica/disk/recovery.ts', {
        recoverReplica:
          (recover) =>
          async (journal, ...rest) => {
            const saveSnapshot = journal.saveSnapshot.bind(journal);
            journal.saveSnapshot = async () => {};
            const recovered = await recover(journal, ...rest);
            journal.saveSnapshot = saveSnapshot;
            return recovered;
          },
      }),
    ],
    test,
  },
  {
    id: 'checkpoint-freezes-late',
    rule: 'A14',
    about: 'a checkpoint has the pages of a later instant than its executed table',
    wrappers: [
      wrap<typeof paged>(PAGED, {
        openPagedDatabase:
          (open) =>
          async (...given) => {
            const database = await open(...given);
            const freeze = database.kept?.freeze.bind(database.kept);
            Object.assign(database.kept ?? {}, {
              freeze: () => (head: Uint8Array) => freeze?.()(head),
            });
            return database;
          },
      }),
    ],
    test,
  },
  {
    id: 'checkpoint-in-two-saves',
    rule: 'A14',
    about: 'a checkpoint saves its pages first, and its head afterwards',
    wrappers: [
      wrap<typeof paged>(PAGED, {
        openPagedDatabase:
          (open) =>
          (store, ...rest) => {
            const save = store.save.bind(store);
            store.save = async (changes) => {
              await save({ ...changes, head: store.head ?? changes.head });
              await save(changes);
            };
            return open(store, ...rest);
          },
      }),
    ],
    test,
  },
];
