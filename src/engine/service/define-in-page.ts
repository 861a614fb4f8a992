/** `defineService` for a page. It only keeps the definition, which `hearsay/device` checks and runs. */

import type { Schemas, ServiceFields } from '../contract/contract.js';
import { withVersion } from './default-version.js';

export function defineService(fields: ServiceFields<Schemas, Schemas>): object {
  const definition = withVersion(fields);
  const { name, version } = definition;
  return { name, version, scopes: { definition } };
}
