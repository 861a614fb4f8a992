/** Ways to put something around what the product exports, typed by the files that it comes from. */

import type { stepSession } from '../../src/client/session/session.js';
import type { step as stepFrontend } from '../../src/frontend/step.js';
import type { step as stepReplica } from '../../src/replica/step.js';
import type { Wrapper } from './mutant.js';

type Around<Real> = (real: Real) => Real;

/** Wraps what a file exports, by name: `wrap<typeof the file>(its path, …)`; `seenBy` names who gets it. */
export const wrap = <File extends object>(
  file: string,
  exports: { readonly [Name in keyof File]?: Around<File[Name]> },
  seenBy?: string,
): Wrapper => ({
  file,
  exports: exports as Wrapper['exports'],
  ...(seenBy === undefined ? {} : { seenBy }),
});

/** Wraps the core of a replica, as its driver and tests see it. */
export const aroundReplica = (step: Around<typeof stepReplica>): Wrapper =>
  wrap<{ step: typeof stepReplica }>('src/replica/step.ts', { step });

/** Wraps the core of a front end. */
export const aroundFrontend = (step: Around<typeof stepFrontend>): Wrapper =>
  wrap<{ step: typeof stepFrontend }>('src/frontend/step.ts', { step });

/** Wraps the core of a client's session. */
export const aroundSession = (step: Around<typeof stepSession>): Wrapper =>
  wrap<{ stepSession: typeof stepSession }>('src/client/session/session.ts', { stepSession: step });

/** Replaces methods of a class in place, so that instances which its own file makes have them too. */
export function override<Class extends { readonly prototype: object }>(
  of: Class,
  methods: Partial<Class['prototype']> & ThisType<Class['prototype']>,
): Class {
  Object.defineProperties(of.prototype, Object.getOwnPropertyDescriptors(methods));
  return of;
}

/** Lets `act` see other values of some properties of an object, which has its own again afterwards. */
export function pretending<Of extends object, Result>(
  of: Of,
  properties: Partial<Of>,
  act: () => Result,
): Result {
  const names = Object.keys(properties);
  const real = names.map((name) => Object.getOwnPropertyDescriptor(of, name));
  for (const name of names) {
    const value: unknown = Reflect.get(properties, name);
    Object.defineProperty(of, name, {
      value,
      configurable: true,
      enumerable: true,
      writable: true,
    });
  }
  try {
    return act();
  } finally {
    for (const [index, name] of names.entries()) {
      const own = real[index];
      if (own === undefined) Reflect.deleteProperty(of, name);
      else Object.defineProperty(of, name, own);
    }
  }
}
