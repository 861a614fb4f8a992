/** Finds the files that have defined a service. */

import { fileURLToPath } from 'node:url';

const FRAME = /(?:\(|at (?:async )?)((?:file:\/\/|\/|[A-Z]:[\\/]).*):\d+:\d+\)?$/gm;

/** Notes the callers of `callee`. The result lists their files, without the packages that have only loaded them. */
export function noteCallers(callee: (...args: never[]) => unknown): () => string[] {
  const trace: { stack?: unknown } = {};
  Error.captureStackTrace(trace, callee);
  return () => {
    const places = [...String(trace.stack).matchAll(FRAME)].map(([, place = '']) => place);
    const own = places.filter((place, at) => at === 0 || !place.includes('node_modules'));
    return [...new Set(own)].map((place) =>
      place.startsWith('file:') ? fileURLToPath(place) : place,
    );
  };
}
