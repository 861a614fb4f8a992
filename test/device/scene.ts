/** A simulated cluster of the tracker, and tabs that hold its rows. */

import { trackerOf } from '../../lab/device/tracker.js';
import type { StorageStep } from '../../lab/sim/hosts/memory-log.js';
import { isRowStorage, MemoryLogs } from '../../lab/sim/hosts/memory-logs.js';
import { TappedTransport } from '../../lab/sim/hosts/tapped-transport.js';
import { isEarly } from '../../lab/sim/rows/slow-sqlite.js';
import type { WorldInit } from '../../lab/sim/world.js';
import type { Claims } from '../../src/base/claims.js';
import { putTextOf } from '../../src/wire/deflated-rows.js';
import { type RowList, rowsInList } from '../../src/base/rows/row-list.js';
import type { RowsAnswer } from '../../src/base/rows/rows-query.js';
import type { Client } from '../../src/client/api.js';
import { deviceOf } from '../../src/device/device-rows.js';
import { refuse } from '../../src/base/refusal.js';
import { defineService, type Service } from '../../src/engine/service/define.js';
import { loadSqlJsModule } from '../../src/engine/sqlite/sql-js-module.js';
import type { QueryState, Store } from '../../src/offline/api.js';
import { OfflineStore } from '../../src/offline/store.js';
import type { Message } from '../../src/wire/messages.js';
import { Scene, type Step, type Tab } from '../offline/scene.js';
import { between, cut, mend } from '../world/crowd.js';

export const TRACKER = trackerOf({ defineService, refuse });

export const sqlite = await loadSqlJsModule();

interface TabInit {
  readonly logs?: MemoryLogs;
  readonly service?: Service | null;
  readonly user?: string;
  readonly isOffline?: boolean;
  /** The only machine that the tab reaches at first. */
  readonly site?: string;
  readonly claims?: Claims;
  readonly cacheVersion?: number;
  readonly order?: 'dependencies' | 'queue' | undefined;
  /** Changes each message in both directions. */
  readonly change?: (message: Message) => Message;
  /** Loads SQLite. */
  readonly load?: () => Promise<typeof sqlite>;
  /** Runs before each step of the storage, and may fail it. */
  readonly before?: (step: StorageStep, isForRows: boolean) => Promise<void> | void;
}

type Args = Readonly<Record<string, unknown>>;

type RowStep = number | ((rows: RowScene) => Promise<void>);

export interface RowTab {
  readonly tab: Tab;
  readonly store: Store;
  /** The number of rows that the front end has sent. */
  readonly received: { rows: number };
  /** Subscribes to a query of the workspace `w`, and returns all states that it shows. */
  readonly watch: (operation: string, args?: Args) => QueryState[];
  /** From now on the tab reaches only this machine. */
  readonly moveTo: (site: string) => void;
}

function rowsIn(answer: RowsAnswer | null): number {
  if (answer?.kind === 'group') return answer.scopes.reduce((sum, each) => sum + rowsIn(each), 0);
  const put = putTextOf(answer?.kind === 'rows' ? answer.changes : undefined);
  return rowsInList(JSON.parse(put) as RowList).length;
}

export class RowScene {
  readonly scene: Scene;
  readonly logs = new MemoryLogs();
  readonly #client: Client;

  private constructor(scene: Scene, client: Client) {
    this.scene = scene;
    this.#client = client;
  }

  /** A number among the steps lets so many ms pass at once. */
  static play(...steps: RowStep[]): Promise<void> {
    return RowScene.playIn({}, ...steps);
  }

  static playIn(init: Partial<WorldInit>, ...steps: RowStep[]): Promise<void> {
    let rows: RowScene;
    const begin: Step = async (scene) => (rows = new RowScene(scene, await scene.client()));
    const rest = steps.map((step): Step => (typeof step === 'number' ? step : () => step(rows)));
    return Scene.play([begin, ...rest], { service: TRACKER, replicas: 2, frontends: 1, ...init });
  }

  /** Updates the workspace `w` as another user. */
  async update(operation: string, args: Args = {}): Promise<void> {
    await this.#client.update(operation, { ws: 'w', ...args });
  }

  /** Asks as that other user, or as `user`. */
  async query(operation: string, args: Args = {}, user?: string): Promise<unknown> {
    const client = user === undefined ? this.#client : await this.scene.client(user);
    const options = { consistency: 'fresh' } as const;
    return (await client.query(operation, { ws: 'w', ...args }, options)).value;
  }

  /** Restarts all processes with another version of the service. */
  async release(service: Service): Promise<void> {
    const { world } = this.scene;
    for (const host of [...world.replicas, ...world.frontends]) {
      await host.shutDown();
      host.service = service;
      await host.start();
    }
  }

  async open(init: TabInit = {}): Promise<RowTab> {
    const { logs = this.logs, user = 'ann', isOffline, before } = init;
    const { world } = this.scene;
    const { service = world.service } = init;
    const tab = this.scene.newTab();
    const received = { rows: 0 };
    const moveTo = (site: string): void => {
      const all = world.allFrontends.map(({ name }) => name);
      cut(world, between([tab.name], all), 0);
      mend(world, between([tab.name], [site]));
    };
    if (isOffline === true) tab.goOffline();
    if (init.site !== undefined) moveTo(init.site);
    if (init.claims !== undefined) world.tokens.set(tab.name, { user, claims: init.claims });
    const transport = new TappedTransport(world.network.transport(tab.name), {
      change(message: Message) {
        if (message.kind === 'answered')
          received.rows += rowsIn(message.value as RowsAnswer | null);
        return tab.loses.includes(message.kind)
          ? { kind: 'pong', serial: 0 }
          : (init.change?.(message) ?? message);
      },
    });
    const components = {
      scheduler: tab.scheduler,
      random: world.random.child(tab.name),
      transport,
    };
    const store = await OfflineStore.open(
      { components, addresses: world.allFrontends.map(({ address }) => address) },
      async (storage) =>
        logs.named(storage).open({ before: (step) => before?.(step, isRowStorage(storage)) }),
      {
        storage: 'tracker',
        user,
        ...(init.cacheVersion !== undefined && { cacheVersion: init.cacheVersion }),
        ...(init.order && { order: init.order }),
        ...(service && { device: deviceOf(service, init.load ?? (async () => sqlite)) }),
      },
      logs.rows(() => ({ before: (step) => before?.(step, true) })),
    );
    const watch = (operation: string, args: Args = {}): QueryState[] => {
      const shown: QueryState[] = [];
      store.query(operation, { ws: 'w', ...args }).subscribe((state) => shown.push(state));
      return shown;
    };
    return { tab, store, received, watch, moveTo };
  }

  /** Waits until a query shows the cluster's answer, with no update predicted. */
  async agrees(
    shown: readonly QueryState[],
    operation: string,
    args: Args = {},
    user?: string,
  ): Promise<void> {
    const expected = JSON.stringify(await this.query(operation, args, user));
    await this.becomes(shown, `the answer ${expected}`, ({ value, guarantee, isOptimistic }) => {
      return JSON.stringify(value) === expected && guarantee !== 'cached' && !isOptimistic;
    });
  }

  async becomes(
    shown: readonly QueryState[],
    what: string,
    isTrue: (state: QueryState) => boolean,
  ): Promise<QueryState> {
    await this.scene.becomes(what, () => isTrue(shown.at(-1) as QueryState));
    return shown.at(-1) as QueryState;
  }

  /** Waits for an error, or for an answer from the rows. */
  answered(shown: readonly QueryState[]): Promise<QueryState> {
    const isLast = (state: QueryState): boolean =>
      (state.value !== undefined && !isEarly(state)) || !!state.error;
    return this.becomes(shown, 'an answer', isLast);
  }

  drained({ status }: Store): Promise<void> {
    return this.scene.becomes('an empty outbox', () => status.get().pending.length === 0);
  }

  holds(text: string): boolean {
    return this.logs.rowTexts.some((each) => each.includes(text));
  }
}

/** Returns a list with what the running test of this suite writes to `console.warn`. */
export function recordWarnings(): string[] {
  const { warn } = console;
  const warnings: string[] = [];
  beforeEach(() => {
    warnings.length = 0;
    Object.assign(console, { warn: (text: string) => warnings.push(text) });
  });
  afterEach(() => void Object.assign(console, { warn }));
  return warnings;
}
