/** The cluster key of simulated processes, and the credentials of their branches (rules M). */

import { createHash } from 'node:crypto';
import { HearsayError } from '../../../src/base/errors.js';
import type { Name } from '../../../src/base/ids.js';
import {
  type BranchCredential,
  credentialText,
  readCredential,
} from '../../../src/platform/access/branch/credential.js';
import { BranchDoor } from '../../../src/platform/access/branch/door.js';
import { BranchTransport } from '../../../src/platform/access/branch/transport.js';
import { successionLine } from '../../../src/platform/access/branch/key-succession.js';
import { KeyedTransport } from '../../../src/platform/access/keyed-transport.js';
import {
  announcing,
  KnownOffice,
  readOfficeIdentity,
} from '../../../src/platform/access/branch/office-keys.js';
import { keyOf, type SharedKey } from '../../../src/platform/access/shared-keys.js';
import { readTokenKeys } from '../../../src/platform/access/tokens.js';
import { KeptFile } from '../../../src/platform/files/kept-file.js';
import type { Scheduler } from '../../../src/platform/ports/scheduler.js';
import type { Transport } from '../../../src/platform/ports/transport.js';
import type { MemoryNetwork } from '../../network/memory-transport.js';
import type { ClientHost } from './client-host.js';
import type { ReplicaHost } from './replica-host.js';

/** Public keys enter the forced log, so a seed must always get the same secrets. */
const secretOf = (what: string): string => createHash('sha256').update(what).digest('base64url');

const clusterKey = (serial: number): SharedKey => keyOf(secretOf(`cluster key ${serial}`));

/** The key file after so many rotations, each of which has deleted the old key. */
function keyFile(rotations: number) {
  const successions = Array.from({ length: rotations }, (_, at) =>
    successionLine(clusterKey(at), clusterKey(at + 1)),
  );
  const text = [clusterKey(rotations).secret, ...successions].join('\n');
  return { ...readTokenKeys(text, 'the key file'), ...readOfficeIdentity(text, 'the key file') };
}

/** How often the operator looks for a credential that the cluster lacks. */
const ENROL_EVERY_MS = 500;

/** The operator repeats a command after this long. The client would wait a minute for a lost frame. */
const OPERATOR_PATIENCE_MS = 5000;

interface Parts {
  readonly network: MemoryNetwork;
  readonly scheduler: Scheduler;
  readonly features: Set<string>;
  /** Of replicas: one may run on a machine of another name. */
  readonly machines: ReadonlyMap<string, ReplicaHost>;
  readonly replicas: readonly ReplicaHost[];
  readonly frontends: readonly { readonly name: Name }[];
  pause(forMs: number): Promise<void>;
}

interface Enrolment {
  readonly credential: BranchCredential;
  readonly kept: KeptFile;
  isRevoked: boolean;
}

export class SimulatedKeys {
  readonly #parts: Parts;
  readonly #enrolments = new Map<Name, Enrolment>();
  #issued = 0;
  #rotations = 0;
  #file = keyFile(0);
  readonly #announcement = announcing(
    () => this.#file,
    () => this.#file,
  );

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Returns the transport of the process `name` on a machine. Clients have no key. */
  transport(host: Name, name: Name): Transport {
    const { network, scheduler, machines, frontends } = this.#parts;
    if (!machines.has(host) && !frontends.some((each) => each.name === host))
      return network.transport(host);
    const machine = machines.get(name);
    const guards = machine !== undefined;
    // The network loses no frame of the exchange, and no hello.
    const inner = network.transport(host, { dialled: 3, taken: guards ? 3 : 1 });
    const own = { inner, scheduler, name: machine?.replica ?? name, guards };
    const enrolment = this.#enrolments.get(host);
    if (enrolment !== undefined) {
      const credential = (): BranchCredential =>
        (this.#enrolments.get(host) ?? enrolment).credential;
      const office = new KnownOffice(enrolment.kept, credential, () => {});
      return new BranchTransport({ ...own, credential, office });
    }
    const credentials = () => machine?.driver?.credentials ?? null;
    const branches = new BranchDoor({ scheduler, announcement: this.#announcement, credentials });
    return new KeyedTransport({ ...own, keys: () => this.#file.keys, branches });
  }

  /** Gives a branch a new credential, which `keepEnrolled` then enrols. */
  issue(branch: Name): void {
    const text = credentialText(branch, secretOf(`credential ${++this.#issued}`), this.#file.keys);
    const kept = this.#enrolments.get(branch)?.kept ?? new KeptFile(null);
    this.#enrolments.set(branch, {
      credential: readCredential(text, branch),
      kept,
      isRevoked: false,
    });
    this.#parts.features.add('credentials');
  }

  /** Has `keepEnrolled` revoke the branch's credential. */
  revoke(branch: Name): void {
    const enrolment = this.#enrolments.get(branch);
    if (enrolment !== undefined) enrolment.isRevoked = true;
  }

  /** Replaces the cluster key of all members and front ends at once. */
  rotate(): void {
    this.#file = keyFile(++this.#rotations);
  }

  /** Acts as the operator, who also repeats an enrolment that a recovery has lost. */
  async keepEnrolled(newOperator: () => ClientHost): Promise<never> {
    for (;;) {
      for (const [branch, { credential, isRevoked }] of this.#enrolments) {
        const wanted = isRevoked ? null : credential.pair.publicKey;
        const held = this.#parts.replicas.map(({ driver }) => driver?.credentials.get(branch));
        if (held.includes(wanted)) continue;
        // A lasting client would keep dialling the members while a test pauses them for days.
        const host = newOperator();
        const operator = host.client;
        const enrol = async (): Promise<void> => {
          await operator.ready();
          if (held.some((key) => typeof key === 'string'))
            await operator.setCredential(branch, null);
          if (wanted !== null) await operator.setCredential(branch, wanted);
        };
        try {
          await Promise.race([enrol(), this.#parts.pause(OPERATOR_PATIENCE_MS)]);
        } catch (error) {
          if (!(error instanceof HearsayError)) throw error;
        } finally {
          host.vanish();
        }
      }
      await this.#parts.pause(ENROL_EVERY_MS);
    }
  }
}
