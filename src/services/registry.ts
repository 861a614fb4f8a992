/** The services that can be chosen by name. */

import type { Service } from '../engine/service/define.js';
import { hungry } from './hungry/hungry.js';
import { kv } from './kv/kv.js';
import { movies } from './movies/movies.js';
import { unknownService } from './names.js';

export const services: ReadonlyMap<string, Service> = new Map(
  [movies, kv, hungry].map((service) => [service.name, service]),
);

export const isBuiltIn = (service: Service): boolean => services.get(service.name) === service;

/** Throws HearsayError INVALID, naming those there are, when there is no service of that name. */
export function serviceByName(name: string): Service {
  const service = services.get(name);
  if (service === undefined) throw unknownService(name);
  return service;
}
