/** Wraps a transport in the checks of the cluster key or the branch's credential, and then of tokens. */

import { HearsayError } from '../../base/errors.js';
import type { Name } from '../../base/ids.js';
import type { BranchCredential } from '../../platform/access/branch/credential.js';
import { BranchDoor, type BranchDoorInit } from '../../platform/access/branch/door.js';
import { BranchTransport } from '../../platform/access/branch/transport.js';
import { IdentityProvider } from '../../platform/access/provider/identity-provider.js';
import { openClusterKey, openTokenKeys, tokenKeyOf } from '../../platform/access/key-files.js';
import type { Authorities } from '../../platform/access/provider/key-set-download.js';
import { KeyedTransport } from '../../platform/access/keyed-transport.js';
import { announcing, KnownOffice } from '../../platform/access/branch/office-keys.js';
import { TokenGate } from '../../platform/access/token-gate.js';
import type { TokenKeys } from '../../platform/access/tokens.js';
import { KeptFile } from '../../platform/files/kept-file.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { Transport } from '../../platform/ports/transport.js';
import type { FrontendOptions, ReplicaOptions } from '../shared/options.js';

type Options = ReplicaOptions | FrontendOptions;

export interface AccessInit {
  readonly inner: Transport;
  readonly scheduler: Scheduler;
  readonly name: Name;
  /** Incoming connections need the cluster key, which clients lack. */
  readonly guards: boolean;
  readonly credentials?: BranchDoorInit['credentials'] | undefined;
  readonly ca: () => Authorities;
  readonly onProblem: (words: string) => void;
}

/** A transport, and the keys of the tokens that the process accepts besides a provider's. */
interface Keyed {
  readonly transport: Transport;
  readonly tokenKeys: () => TokenKeys;
}

const NO_KEYS: TokenKeys = { keys: [], revoked: [] };

/** The gate is null without tokens. */
export function openAccess(
  options: Options,
  init: AccessInit,
): Keyed & { readonly gate: TokenGate | null } {
  const { scheduler, guards, ca, onProblem } = init;
  const { transport: keyed, tokenKeys } = openKeyed(options, init);
  const transport = options.wrapTransport?.(keyed) ?? keyed;
  const wanted = !guards && 'identityProvider' in options ? options.identityProvider : null;
  if (tokenKeyOf(options) === null && wanted === null) return { transport, tokenKeys, gate: null };
  const kept = options.keptKeys?.provider;
  const provider = wanted && new IdentityProvider({ ...wanted, ca, kept }, scheduler, onProblem);
  const keys = provider === null ? tokenKeys : () => ({ ...tokenKeys(), provider });
  const gate = new TokenGate({
    inner: transport,
    scheduler,
    keys,
    asksConnections: !guards,
    admitsGuests: options.service.operations.some((each) => each.public === true),
  });
  return { transport: gate, tokenKeys, gate };
}

function openKeyed(options: Options, init: AccessInit): Keyed {
  const { clusterKey, tokenKey } = options;
  const { scheduler, credentials, onProblem } = init;
  const file = clusterKey === null ? null : openClusterKey(clusterKey, onProblem);
  const separate =
    tokenKey === null || tokenKey === clusterKey ? null : openTokenKeys(tokenKey, onProblem);
  if (file === null) return { transport: init.inner, tokenKeys: separate ?? (() => NO_KEYS) };
  if ('credential' in file)
    return asBranch(options, init, file.credential, separate ?? (() => NO_KEYS));
  const tokenKeys = separate ?? file.shared;
  const announcement = announcing(file.shared, tokenKeys);
  const branches = credentials && new BranchDoor({ scheduler, announcement, credentials });
  const keys = () => file.shared().keys;
  return { transport: new KeyedTransport({ ...init, keys, branches }), tokenKeys };
}

/** `own` are the keys of the branch's own `--token-key`, whose tokens count at no other site. */
function asBranch(
  options: Options,
  init: AccessInit,
  credential: () => BranchCredential,
  own: () => TokenKeys,
): Keyed {
  const { branch } = credential();
  const replica = ('ownReplica' in options ? options.ownReplica : undefined) ?? options;
  if (options.branch !== true || replica.name !== branch) {
    const words = `${options.clusterKey} admits only "hearsay serve --branch --name ${branch}"`;
    throw new HearsayError(
      'INVALID',
      `${words}: start that command, or give another --cluster-key`,
    );
  }
  const kept = options.keptKeys?.office ?? new KeptFile(null);
  const office = new KnownOffice(kept, credential, init.onProblem);
  const tokenKeys = (): TokenKeys => {
    const [{ keys, revoked }, known] = [own(), office.keys];
    const all = revoked.length === 0 ? known.revoked : [...revoked, ...known.revoked];
    return { keys, office: known.tokens, revoked: all };
  };
  return { transport: new BranchTransport({ ...init, credential, office }), tokenKeys };
}
