/** Completes a service that an older copy of the package has defined. Call it wherever a user's service enters. */

import { HearsayError } from '../../base/errors.js';
import { differingArgument } from '../../base/json/same-values.js';
import { defaultLimitsOf } from '../../base/service-limits.js';
import { NameHistory } from '../merged/name-history.js';
import { DeclaredTables } from '../releases/fit/declared-tables.js';
import type { Recording } from '../service/recording.js';
import type { Service, ServiceScopes } from '../service/define.js';

/** The members that a released `defineService` may omit. */
const ADDED = {
  // Since 4342f3c.
  schemaOf: () => undefined,
  // Since 14286d9.
  visibleStatements: [],
  warnings: [],
  // Since 3ff2e899.
  edition: 1,
  completeSchemaOf: () => undefined,
  parsesPlainly: () => false,
  authorizeLookup: () => {},
  generatedArgument(operation, _, parse) {
    const name = parse && differingArgument(parse(), parse());
    if (name === undefined) return undefined;
    const cause = `the args schema of ${operation} generates another value for ${name} at each replica`;
    const remedy = 'let the caller give the value, or upgrade the hearsay that the service imports';
    throw new HearsayError('INVALID', `${cause}; ${remedy}`);
  },
  // Since 0.2.0.
  foundingFaults: () => [],
  // After 0.2.0, whose services cannot say which runs are safe to share.
  sharing: { allowed: [], declared: [], isOwn: () => true },
  // Since 0.6.0.
  objectColumns: [],
  defaultsOf: () => null,
  // Since 0.7.0.
  declaredTypeOf: () => undefined,
  // After 0.7.0. No engine has recognized the refusals of another copy, so their writes never stayed.
  declaredTables: new DeclaredTables([], new NameHistory()),
  keepsRefusedWrites: false,
  withPresentNames: (_, args) => args,
  withNamesOf: (_operation, _sent, args) => args,
} satisfies Partial<Service>;

/** Since 0.5.0. */
const ADDED_TO_SCOPES = {
  followsMark: false,
  idPatterns: () => [],
} satisfies Partial<ServiceScopes>;

const ADDED_TO_RECORDING = {
  // Since 0.7.0.
  unique: [],
  spareMarksIn: () => [],
  editedMigrations: () => [],
  // After 0.7.0.
  tables: new Map(),
  references: [],
  issuesOf: () => undefined,
  sqlDigest: undefined,
} satisfies Partial<Recording>;

/** The first of these members that a service has shows its release. Later releases name themselves. */
const RELEASE_BY_MEMBER = {
  declaredTypeOf: '0.7.0',
  objectColumns: '0.6.0',
  foundingFaults: '0.2.0 to 0.5.0',
  name: '0.1.0',
};

export type ReleasedService = Omit<Service, keyof typeof ADDED | 'limitsOf' | 'release'>;

/** Returns a service that has every member. A complete service is returned as it is. */
export function upgradeService(service: ReleasedService): Service {
  const isComplete = [...Object.keys(ADDED), 'limitsOf'].every((member) => member in service);
  if (isComplete) return withSafeSharing(service as Service);
  const upgraded = { ...ADDED, ...service };
  const { scopes, recording } = service;
  const [, release = ''] =
    Object.entries(RELEASE_BY_MEMBER).find(([member]) => member in service) ?? [];
  return withSafeSharing({
    release,
    limitsOf: () => defaultLimitsOf(upgraded.edition),
    ...upgraded,
    ...(scopes && { scopes: { ...ADDED_TO_SCOPES, ...scopes } }),
    ...(recording && {
      recording: { ...ADDED_TO_RECORDING, ...recording, keepsSpare: 'spareMarksIn' in recording },
    }),
  });
}

/** A service that a program has wrapped shares only its declared queries (rule A23). */
function withSafeSharing(service: Service): Service {
  const { sharing } = service;
  if (sharing.isOwn(service)) return service;
  return { ...service, sharing: { ...sharing, allowed: sharing.declared } };
}
