/** The keys that sign requests to S3, from sources that renew them without a restart. */

/* oxlint-disable no-restricted-globals -- only real processes reach STS */

import { readFile } from 'node:fs/promises';
import { thrownText } from '../../../base/errors.js';
import { RealScheduler } from '../../../platform/runtime/system.js';
import { textsOf } from './xml.js';

const CLOCK = new RealScheduler();
const STS_MS = 10_000;
/** STS is asked no more often, even if S3 refuses each new key. */
const STS_PAUSE_MS = 1000;
/** The shortest session of STS. */
const SHORTEST_MS = 900_000;

export interface Keys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string;
}

export interface KeySource {
  /** Rejects with an Error that names no secret. */
  current(): Promise<Keys>;
  /** Called after S3 may have refused the keys. Absent if the source keeps none. */
  onRefused?(): void;
}

/** Reads a profile of a shared credentials file before each request. */
export const fileKeys = (path: string, profile: string): KeySource => ({
  async current() {
    const values = new Map<string, string>();
    let section = '';
    for (const line of (await readFile(path, 'utf8')).split('\n')) {
      section = /^\s*\[\s*(.*?)\s*\]/.exec(line)?.[1] ?? section;
      const [, name, value = ''] = /^\s*(\w+)\s*=\s*(\S*)/.exec(line) ?? [];
      if (name !== undefined && section === profile) values.set(name.toLowerCase(), value);
    }
    const accessKeyId = values.get('aws_access_key_id');
    const secretAccessKey = values.get('aws_secret_access_key');
    if (accessKeyId && secretAccessKey)
      return { accessKeyId, secretAccessKey, sessionToken: values.get('aws_session_token') ?? '' };
    throw new Error(
      `the credentials file needs aws_access_key_id and aws_secret_access_key under [${profile}]`,
    );
  },
});

interface WebIdentity {
  readonly endpoint: string;
  readonly tokenFile: string;
  readonly role: string;
  readonly session: string;
}

/** Exchanges a pod's token for keys, with AssumeRoleWithWebIdentity. It renews the keys halfway through their life. */
export class WebIdentityKeys implements KeySource {
  readonly #identity: WebIdentity;
  #keys: Keys | null = null;
  #renewsAtMs = 0;
  #attempt: { readonly keys: Promise<Keys>; endedAtMs: number } | null = null;

  constructor(identity: WebIdentity) {
    this.#identity = identity;
  }

  async current(): Promise<Keys> {
    if (this.#keys === null) return this.#renew();
    // An outage of STS must not stop requests whose keys still work.
    if (CLOCK.wallMs() >= this.#renewsAtMs) this.#renew().catch(() => {});
    return this.#keys;
  }

  onRefused(): void {
    this.#keys = null;
  }

  #renew(): Promise<Keys> {
    if (this.#attempt !== null && CLOCK.monotonicMs() - this.#attempt.endedAtMs < STS_PAUSE_MS)
      return this.#attempt.keys;
    const attempt = {
      keys: this.#exchange().finally(() => void (attempt.endedAtMs = CLOCK.monotonicMs())),
      endedAtMs: Infinity,
    };
    this.#attempt = attempt;
    return attempt.keys;
  }

  async #exchange(): Promise<Keys> {
    const { endpoint, tokenFile, role, session } = this.#identity;
    const body = new URLSearchParams({
      Action: 'AssumeRoleWithWebIdentity',
      Version: '2011-06-15',
      RoleArn: role,
      RoleSessionName: session,
      // Kubernetes replaces the token before it expires.
      WebIdentityToken: (await readFile(tokenFile, 'utf8')).trim(),
    });
    const signal = AbortSignal.timeout(STS_MS);
    const response = await fetch(endpoint, {
      method: 'POST',
      body,
      signal,
      redirect: 'error',
    }).catch((error: Error) => {
      throw new Error(`STS cannot be reached: ${thrownText(error.cause ?? error)}`);
    });
    const xml = await response.text();
    const textOf = (element: string): string => textsOf(element, xml)[0]?.trim() ?? '';
    const keys = {
      accessKeyId: textOf('AccessKeyId'),
      secretAccessKey: textOf('SecretAccessKey'),
      sessionToken: textOf('SessionToken'),
    };
    if (!response.ok || keys.secretAccessKey === '')
      throw new Error(`STS gave no keys, but ${response.status} ${textOf('Code')}`.trim());
    const lifeMs = Date.parse(textOf('Expiration')) - CLOCK.wallMs();
    this.#renewsAtMs = CLOCK.wallMs() + (lifeMs > 0 ? lifeMs : SHORTEST_MS) / 2;
    return (this.#keys = keys);
  }
}
