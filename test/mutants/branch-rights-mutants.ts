/** Bugs in the rights of branches (rules M). */

import type * as proof from '../../src/platform/access/branch/proof.js';
import type * as pairs from '../../src/platform/access/key-pairs.js';
import type * as succession from '../../src/platform/access/branch/key-succession.js';
import type * as stored from '../../src/platform/access/provider/stored-keys.js';
import type * as withholding from '../../src/replica/gossip/branches/withholding.js';
import type * as guard from '../../src/server/replica/branch-guard.js';
import type * as port from '../../src/server/frontend/branch-port.js';
import type * as rights from '../../src/server/replica/branch-rights.js';
import type { Mutant } from './mutant.js';
import { override, wrap } from './wrappers.js';

const RIGHTS = 'src/server/replica/branch-rights.ts';
const RIGHTS_TESTS = 'test/world/branches/branch-rights.test.ts';
const CREDENTIAL_TESTS = 'test/platform/access/branch-credentials.test.ts';
const PORT_TESTS = 'test/world/branches/branch-port.test.ts';

export const BRANCH_RIGHTS_MUTANTS: readonly Mutant[] = [
  {
    id: 'branch-port-operates-all',
    rule: 'M1',
    about: "the front end of a branch passes every operator's request on",
    wrappers: [
      wrap<typeof port>('src/server/frontend/branch-port.ts', { mayOperate: () => () => true }),
    ],
    test: { file: PORT_TESTS, title: 'refuses every request about another site' },
  },
  {
    id: 'branch-may-send-all',
    rule: 'M2',
    about: 'a member handles every message of a branch',
    wrappers: [wrap<typeof rights>(RIGHTS, { isAllowedFromBranch: () => () => true })],
    test: { file: PORT_TESTS, title: 'is refused by a member too' },
  },
  {
    id: 'credential-needs-no-secret',
    rule: 'M3',
    about: 'a member admits whoever names an enrolled public key',
    wrappers: [
      wrap<typeof proof>('src/platform/access/branch/proof.ts', {
        readBranchProof: () => () => '',
      }),
    ],
    test: { file: CREDENTIAL_TESTS, title: 'needs the secret' },
  },
  {
    id: 'credential-admits-any-name',
    rule: 'M4',
    about: 'a credential admits every hello',
    wrappers: [wrap<typeof rights>(RIGHTS, { isHelloOf: () => () => true })],
    test: { file: RIGHTS_TESTS, title: 'introduces only its own branch' },
  },
  {
    id: 'branch-supplies-any-record',
    rule: 'M4',
    about: "a member stores another replica's records from a branch",
    wrappers: [wrap<typeof rights>(RIGHTS, { ownPartOf: () => (_, message) => message })],
    test: { file: RIGHTS_TESTS, title: 'supplies its own records' },
  },
  {
    id: 'relay-sends-unshared-records',
    rule: 'M4',
    about: 'a relay sends a branch the records that no other member holds',
    wrappers: [
      wrap<typeof withholding>('src/replica/gossip/branches/withholding.ts', {
        isWithheld: () => () => false,
      }),
    ],
    test: { file: 'test/world/branches/branch-withholding.test.ts', title: 'dies with a record' },
  },
  {
    id: 'branch-claims-primary',
    rule: 'M4',
    about: 'a member follows a branch whose heartbeat names it as the primary',
    wrappers: [
      wrap<typeof rights>(RIGHTS, {
        ownPartOf: (real) => (branch, message) =>
          message.kind === 'heartbeat' ? message : real(branch, message),
      }),
    ],
    test: { file: RIGHTS_TESTS, title: 'orders nothing' },
  },
  {
    id: 'token-key-from-public-id',
    rule: 'M5',
    about: "the second signature of a token comes from the key's id, which every branch knows",
    wrappers: [
      wrap<typeof pairs>('src/platform/access/key-pairs.ts', {
        derivedPair: (real) => (key, purpose) => real({ ...key, secret: key.id }, purpose),
      }),
    ],
    test: { file: CREDENTIAL_TESTS, title: 'signs no token that a site accepts' },
  },
  {
    id: 'revoked-link-stays',
    rule: 'M6',
    about: 'a revocation stops only new connections',
    wrappers: [
      wrap<typeof guard>('src/server/replica/branch-guard.ts', {
        BranchGuard: (BranchGuard) => override(BranchGuard, { follow() {} }),
      }),
    ],
    test: {
      file: 'test/world/branches/branch-revocation.test.ts',
      title: 'closes its links at once',
    },
  },
  {
    id: 'succession-unsigned',
    rule: 'M7',
    about: 'a branch trusts a successor of the cluster key without its signature',
    wrappers: [
      wrap<typeof succession>('src/platform/access/branch/key-succession.ts', {
        withSuccessors: () => (trusted, successions) =>
          new Set([...trusted, ...successions.map(([, next]) => next)]),
      }),
    ],
    test: { file: CREDENTIAL_TESTS, title: 'trusts no office whose key is unknown' },
  },
  {
    id: 'provider-keys-stay-stored',
    rule: 'M8',
    about: 'the stored keys of a provider count for ever',
    wrappers: [
      wrap<typeof stored>('src/platform/access/provider/stored-keys.ts', {
        StoredProviderKeys: (StoredProviderKeys) =>
          class extends StoredProviderKeys {
            override load() {
              const found = super.load();
              return found && { ...found, untilMs: Number.POSITIVE_INFINITY };
            }
          },
      }),
    ],
    test: {
      file: 'test/platform/access/providers.integration.test.ts',
      title: 'keeps the keys for a start without the provider',
    },
  },
];
