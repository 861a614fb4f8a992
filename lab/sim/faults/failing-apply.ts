/**
 * Updates whose `apply` writes and then throws (rule A19). They count their runs in a table of their own, so the
 * checkers of histories need not know them.
 */

import { HearsayError } from '../../../src/base/errors.js';
import { NOW, type OperationDescription } from '../../../src/base/operation-description.js';
import type { Client } from '../../../src/client/api.js';
import { FailedUpdates } from '../../../src/engine/execution/failed-updates.js';
import type { Database, StateDatabase } from '../../../src/platform/ports/database.js';
import type { Arguments, Ordering } from '../../../src/engine/contract/contract.js';
import type { Service } from '../../../src/engine/service/define.js';
import type { Recording } from '../../../src/engine/service/recording.js';
import { RETRY } from '../../../src/wire/failed-updates.js';
import type { SimulatedScene } from '../scene.js';
import type { World } from '../world.js';
import type { FaultKind } from './fault.js';

/** `trap` and `forcedTrap` fail until `disarm` has run with their key, which stands for a fix of the service. */
const ORDERINGS: ReadonlyMap<string, Ordering> = new Map([
  ['trap', 'causal'],
  ['forcedTrap', 'forced'],
  ['disarm', 'causal'],
]);

const TABLE = 'CREATE TABLE hearsay_traps (operation TEXT NOT NULL, key TEXT NOT NULL)';

function runTrap(db: Database, operation: string, args: Arguments): null {
  const key = String(args['key']);
  db.run('INSERT INTO hearsay_traps VALUES (?, ?)', [operation, key]);
  const disarmed = db.get("SELECT 1 FROM hearsay_traps WHERE operation = 'disarm' AND key = ?", [
    key,
  ]);
  if (disarmed !== undefined) return null;
  if (args['inSql'] === true) db.run('INSERT OR ROLLBACK INTO hearsay_traps VALUES (NULL, NULL)');
  throw new Error('the trap is armed');
}

/** A causal trap logs its call and needs no row. A forced trap fails in its trial. */
const recordingWithTraps = (recording: Recording): Recording => ({
  ...recording,
  missingForCall: (db, operation, ...rest) =>
    ORDERINGS.has(operation) ? null : recording.missingForCall(db, operation, ...rest),
  decide(db, operation, args, ...rest) {
    if (ORDERINGS.has(operation)) runTrap(db, operation, args);
    return recording.decide(db, operation, args, ...rest);
  },
});

/** Adds the updates that {@link failingApply} sends. */
export function withTraps(service: Service): Service {
  const traps = [...ORDERINGS].map(
    ([name, ordering]): OperationDescription => ({
      ...NOW,
      name,
      about: name,
      kind: 'update',
      ordering,
    }),
  );
  return {
    ...service,
    recording: recordingWithTraps(service.recording),
    operations: [...service.operations, ...traps],
    orderingOf: (operation) => ORDERINGS.get(operation) ?? service.orderingOf(operation),
    completeSchemaOf: (operation) =>
      ORDERINGS.has(operation)
        ? { properties: {}, additionalProperties: {} }
        : service.completeSchemaOf(operation),
    parse(kind, operation, args, user) {
      if (!ORDERINGS.has(operation)) return service.parse(kind, operation, args, user);
      if ('isInvalid' in (args as Arguments))
        throw new HearsayError('INVALID', 'the arguments are invalid');
      return args as Arguments;
    },
    apply(db, operation, args, context) {
      if (ORDERINGS.has(operation)) runTrap(db, operation, args);
      else service.apply(db, operation, args, context);
    },
    applyForced: (db, operation, args, context) =>
      ORDERINGS.has(operation)
        ? { kind: 'value', value: runTrap(db, operation, args) }
        : service.applyForced(db, operation, args, context),
    createTables(db) {
      service.createTables(db);
      db.exec(TABLE);
    },
  };
}

export const failingApply: FaultKind = {
  name: 'failing apply',
  inOneSeedOf: 10,
  replicasAtLeast: 1,
  async strike(scene) {
    const { random } = scene;
    const key = random.nonce(8);
    const operation = random.pick(['trap', 'trap', 'forcedTrap']);
    scene.checksAtRest.add(trapProblems);
    scene.note(`${operation} ${key} is sent, and its apply throws`);
    const args = { key, inSql: random.chance(1, 2) };
    const error = await failureOf(scene, (client) => {
      // The trap shares a group with an invalid update, and with two updates that must each run once.
      const beside = (name: string): void =>
        void client.update('disarm', { key: `${name}-${key}` }).catch(() => {});
      beside('before');
      client.update('disarm', { isInvalid: true }).catch(() => {});
      const trapped = client.update(operation, args);
      beside('after');
      return trapped;
    });
    if (error === null) throw new Error(`${operation} ${key} failed, and its client saw success`);
    const id = /update (\S+) was rolled back/.exec(error.message)?.[1];
    if (id !== undefined && random.chance(2, 3)) {
      scene.note(`trap ${key} is disarmed and retried twice`);
      await failureOf(scene, async (client) => {
        await client.update('disarm', { key });
        for (let left = 2; left > 0; left--) await client.update(RETRY.name, { id });
      });
    }
    return error.code === 'REFUSED';
  },
};

/** Sends requests in a new session. Returns their error, or null. */
export async function failureOf(
  { world, random }: SimulatedScene,
  send: (client: Client) => Promise<unknown>,
): Promise<HearsayError | null> {
  const options = { user: random.pick(['1', '2']), timeoutMs: random.pick([1500, 6000]) };
  const host = world.newClient(world.officeFrontends, options, `job-${random.nonce(4)}`);
  try {
    await host.client.ready();
    await send(host.client);
    return null;
  } catch (error) {
    if (error instanceof HearsayError) return error;
    throw error;
  } finally {
    host.vanish();
  }
}

/** At rest, every replica has each causal trap and `disarm` exactly once, run or kept as failed, and no forced trap's write. */
function trapProblems({ replicas }: World): string[] {
  const held = replicas.flatMap(({ name, database }) =>
    database === null ? [] : [{ name, traps: trapsIn(database) }],
  );
  const all = new Set(held.flatMap(({ traps }) => traps));
  return held.flatMap(({ name, traps }) =>
    [...all].flatMap((trap) => {
      const { length } = traps.filter((each) => each === trap);
      return length === (trap.startsWith('forced') ? 0 : 1)
        ? []
        : [`${name} has ${trap} ${length} times`];
    }),
  );
}

function trapsIn(database: StateDatabase): string[] {
  const run = database.all<{ trap: string }>(
    "SELECT operation || ' ' || key AS trap FROM hearsay_traps",
  );
  const kept = new FailedUpdates(database).page('').updates;
  return [
    ...run.map(({ trap }) => trap),
    ...kept.map(({ operation, args }) => `${operation} ${String(args['key'])}`),
  ];
}
