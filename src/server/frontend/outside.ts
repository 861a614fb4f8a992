/** The HTTP client for lookups. It returns a response of any status, and throws a readable Error otherwise. */

import { isError } from '../../base/any-realm.js';
import { thrownText } from '../../base/errors.js';
import type { Outside } from '../../engine/contract/contract.js';
import {
  describeDialError,
  errorCodeOf,
  describeLoss,
} from '../../platform/runtime/network-errors.js';

/** A lookup's answers are a few KiB; more is a mistake or an attack. */
const BODY_BYTES = 64 * 1024;

/** Matches error codes of the operating system, but not those of the HTTP client. */
const SYSTEM_CODE = /^E[A-Z_]+$/;

/** `settings` are the service's settings, with defaults filled in. */
export function httpOutside(settings: Outside['settings']): Outside {
  return { settings, get };
}

/** The time covers the whole answer, body and redirections included. */
async function get(url: string, timeoutMs: number): Promise<{ status: number; body: string }> {
  if (!/^https?:\/\//i.test(url) || !URL.canParse(url)) {
    throw new Error(`${url} does not begin with http:// or https://`);
  }
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    // oxlint-disable-next-line no-restricted-globals -- this is the port that stands for it elsewhere
    const response = await fetch(url, { signal, headers: { accept: 'application/json' } });
    return { status: response.status, body: await textOf(response) };
  } catch (cause) {
    throw new Error(
      signal.aborted ? `no answer within ${timeoutMs} ms` : describeFailure(cause, url),
      {
        cause,
      },
    );
  }
}

/** The body as text; bytes count after decompression. Leaving the loop early gives up the connection. */
async function textOf(response: Response): Promise<string> {
  const decoder = new TextDecoder();
  let text = '';
  let bytes = 0;
  const chunks: AsyncIterable<Uint8Array> | null = response.body;
  for await (const chunk of chunks ?? []) {
    bytes += chunk.byteLength;
    if (bytes > BODY_BYTES) throw new Error(`the answer is larger than ${BODY_BYTES} bytes`);
    text += decoder.decode(chunk, { stream: true });
  }
  return text + decoder.decode();
}

/** `fetch` reports only that it failed. The reason is in the error's cause. */
function describeFailure(error: unknown, url: string): string {
  const reason = isError(error) && error.cause !== undefined ? error.cause : error;
  const code = errorCodeOf(reason);
  if (code === 'ECONNRESET') return describeLoss(code);
  if (SYSTEM_CODE.test(code)) return describeDialError(new URL(url).host, code);
  return thrownText(reason);
}
