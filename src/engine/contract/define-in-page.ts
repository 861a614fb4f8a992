/** `defineService` for a page. It only keeps the definition, which `hearsay/device` checks and runs. */

import type { Schemas, ServiceInput } from './contract.js';

export function defineService(definition: ServiceInput<Schemas, Schemas>): object {
  const { name, version } = definition;
  return { name, version, scopes: { definition } };
}
