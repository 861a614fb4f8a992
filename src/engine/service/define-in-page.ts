/** `defineService` for a page. It only keeps the definition, which `hearsay/device` checks and runs. */

import type { Schemas, ServiceFields } from '../contract/contract.js';
import { withVersion } from './default-version.js';
import { THIS_COPY } from './own-copy.js';

export function defineService(fields: ServiceFields<Schemas, Schemas>): object {
  const definition = withVersion(fields);
  const { name, version } = definition;
  return { name, version, builtBy: THIS_COPY, scopes: { definition } };
}
