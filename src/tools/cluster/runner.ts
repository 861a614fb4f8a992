/** The interface between a local cluster and the runner of its replicas and front ends. */

import { isError } from '../../base/any-realm.js';
import { FatalError } from '../../base/errors.js';
import type { Values } from '../../platform/flags/options.js';
import type { FRONTEND_FLAGS, REPLICA_FLAGS } from '../../server/flags.js';

/** Values for the flags of replicas and front ends. Each process ignores the flags of the other role. */
export interface ProcessFlags
  extends Partial<Values<typeof REPLICA_FLAGS & typeof FRONTEND_FLAGS>> {
  /** The service's settings. */
  readonly settings?: Readonly<Record<string, string>>;
}

export interface ProcessSpec {
  /** A branch is a replica and a front end in one process, and has the address of that front end. */
  readonly role: 'replica' | 'frontend' | 'branch';
  readonly name: string;
  /** `HOST:PORT`. It stays the same across restarts, because the peers know it. */
  readonly address: string;
  /** The simulated region, if the cluster has regions. */
  readonly zone?: string;
  /** Returns the flags for the next start. The founder's flags change once the cluster exists. */
  readonly flags: () => ProcessFlags;
}

/** Runs replicas and front ends: `Supervisor` as child processes, `InProcessRunner` inside this process. */
export interface Runner {
  /**
   * Starts more processes, and resolves once they are ready. Call `stop` even after a rejection. `hasMore` means
   * that further processes of the same attempt follow.
   */
  start(specs: readonly ProcessSpec[], hasMore?: boolean): Promise<void>;
  /** Resolves once a retired replica has exited. */
  removed(name: string): Promise<void>;
  /** Stops all processes, and resolves once they have exited. */
  stop(): Promise<void>;
}

/** A cause of a failed start that waiting or another port may remove. */
export interface Obstacle {
  readonly kind: 'address-in-use' | 'directory-in-use';
  readonly message: string;
}

/** The cluster did not start. */
export class StartError extends Error {
  override readonly name = 'StartError';
  readonly exitStatus: number;
  readonly obstacle: Obstacle | null;

  constructor(message: string, exitStatus: number, obstacle: Obstacle | null) {
    super(message);
    this.exitStatus = exitStatus;
    this.obstacle = obstacle;
  }
}

const OBSTACLES: ReadonlyMap<unknown, Obstacle['kind']> = new Map([
  ['EADDRINUSE', 'address-in-use'],
  ['LEVEL_LOCKED', 'directory-in-use'],
]);

/** Finds the obstacle among the causes of an error. Returns null if a retry cannot help. */
export function obstacleOf(error: unknown): Obstacle | null {
  if (!(error instanceof FatalError)) return null;
  for (let { cause } = error as Error; isError(cause); { cause } = cause) {
    const kind = 'code' in cause ? OBSTACLES.get(cause.code) : undefined;
    if (kind !== undefined) return { kind, message: error.message };
  }
  return null;
}
