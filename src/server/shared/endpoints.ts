/** The HTTP endpoints of every process: liveness, readiness and metrics. */

import type { HttpAnswer } from '../../platform/ports/transport.js';

const text = (status: number, body: string): HttpAnswer => ({
  status,
  contentType: 'text/plain; charset=utf-8',
  body: `${body}\n`,
});

/** Answers `/livez`, `/readyz` and `/metrics`; null for any other path. */
export function processEndpoints(
  isReady: () => boolean,
  /** Null if metrics are off. */
  metrics: (() => Promise<HttpAnswer>) | null,
  /** Describes what a process that is not ready waits for. */
  waitsFor: () => string | null = () => null,
): (path: string) => Promise<HttpAnswer | null> {
  return async (path) => {
    switch (path) {
      case '/livez':
        return text(200, 'alive');
      case '/readyz':
        return isReady() ? text(200, 'ready') : text(503, notReady(waitsFor()));
      case '/metrics':
        return metrics === null ? null : metrics();
      default:
        return null;
    }
  };
}

const notReady = (waitsFor: string | null): string =>
  waitsFor === null ? 'not ready' : `not ready: waits for ${waitsFor}`;
