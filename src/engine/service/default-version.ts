/** Gives a service the same default version in servers and in pages. */

import type { Schemas, ServiceFields, ServiceInput } from '../contract/contract.js';

export const withVersion = (
  fields: ServiceFields<Schemas, Schemas>,
): ServiceInput<Schemas, Schemas> =>
  (fields.version === undefined ? { ...fields, version: 1 } : fields) as ServiceInput<
    Schemas,
    Schemas
  >;
