/** A supervisor on virtual time, with processes that only exist in the test. */

import { VirtualScheduler } from '../../../lab/sim/hosts/virtual-scheduler.js';
import type { Ending } from '../../../src/tools/cluster/child-process.js';
import type { ProcessSpec } from '../../../src/tools/cluster/runner.js';
import { ProcessSupervisor } from '../../../src/tools/cluster/supervisor.js';
import { FakeParts, settle } from './fake-parts.js';

export const PARTS: readonly ProcessSpec[] = [
  { name: 'rm-1', address: '127.0.0.1:7200', role: 'replica', flags: () => ({}) },
  { name: 'fe-1', address: '127.0.0.1:7100', role: 'frontend', flags: () => ({}) },
];

export const KILLED: Ending = { exitStatus: null, signal: 'SIGKILL' };
export const ended = (exitStatus: number): Ending => ({ exitStatus, signal: null });

export class World {
  readonly scheduler = new VirtualScheduler();
  readonly parts = new FakeParts();
  readonly said: string[] = [];
  /** What parts say when they are asked whether they are ready. */
  waitsFor: string | null = null;
  readonly supervisor: ProcessSupervisor;

  constructor(restart = true, stateBytes = 0) {
    this.supervisor = new ProcessSupervisor(
      {
        spawnChild: this.parts.spawnChild,
        checkReadiness: async () => this.waitsFor,
        scheduler: this.scheduler,
        say: (line) => this.said.push(line),
      },
      { restart, stateBytes },
    );
  }

  /** Lets time pass; what happens at once because of it has happened then. */
  async pass(ms: number): Promise<void> {
    this.scheduler.runUntil(this.scheduler.monotonicMs() + ms);
    await settle();
  }

  get starts(): number {
    return this.parts.started.length;
  }
}

export async function startedWorld(restart = true): Promise<World> {
  const world = new World(restart);
  await world.supervisor.start(PARTS);
  return world;
}
