/** Certificate, key and authorities of a process, from their files. */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { HearsayError, thrownText } from '../base/errors.js';
import { withoutSecretPaths } from '../base/secrets.js';
import { freshFiles } from './fresh-files.js';

/** Paths of PEM files. */
export interface TlsFiles {
  readonly cert?: string;
  readonly key?: string;
  /** CA certificates to trust. @default the list built into Node.js */
  readonly ca?: string;
}

interface Loaded {
  readonly identity: SecureContextOptions;
  /** Null without a certificate of this process. */
  readonly validity: { readonly from: Date; readonly to: Date } | null;
}

/**
 * Returns a getter for the files' current contents. Throws INVALID if TLS cannot use them. A certificate outside its
 * validity is only reported, because a renewal needs no restart.
 */
export function openTls(
  files: TlsFiles,
  onTrouble: (words: string) => void,
  wallMs: () => number = Date.now,
): () => SecureContextOptions {
  const load = reloadingFiles(files, onTrouble);
  let reported: string | null = null;
  const current = (): SecureContextOptions => {
    const { identity, validity } = load();
    const trouble = validityTrouble(validity, wallMs());
    if (trouble !== null && trouble !== reported)
      onTrouble(`the certificate ${files.cert} ${trouble}`);
    reported = trouble;
    return identity;
  };
  current();
  return current;
}

function validityTrouble(validity: Loaded['validity'], nowMs: number): string | null {
  if (validity === null) return null;
  const { from, to } = validity;
  if (nowMs > to.getTime())
    return `expired at ${to.toISOString()}, so new connections fail: renew it`;
  if (nowMs < from.getTime()) return `is not valid before ${from.toISOString()}: check the clocks`;
  return null;
}

/** Node.js takes an empty text as an omitted option, and ignores an incomplete CA certificate. */
function expectWholePem(path: string, text: string): void {
  const begun = text.match(/-----BEGIN /g)?.length ?? 0;
  const ended = text.match(/-----END [^-]+-----/g)?.length ?? 0;
  if (begun === 0) throw new Error(`${path} has no PEM data`);
  if (begun !== ended || /\n-{1,5}[BEGIN]*$/.test(text)) throw new Error(`${path} is incomplete`);
}

function loadPem(identity: { readonly [Name in keyof TlsFiles]: string }): Loaded {
  createSecureContext(identity);
  const { cert, key } = identity;
  if (cert === undefined) return { identity, validity: null };
  const own = new X509Certificate(cert);
  // OpenSSL compares certificate and key only if both have the same algorithm.
  if (key !== undefined && !own.checkPrivateKey(createPrivateKey(key))) {
    throw new Error('the key belongs to another certificate');
  }
  return { identity, validity: { from: new Date(own.validFrom), to: new Date(own.validTo) } };
}

function reloadingFiles(files: TlsFiles, onTrouble: (words: string) => void): () => Loaded {
  const entries = Object.entries({ ...files } as Record<string, string>);
  const paths = entries.map(([, path]) => path);
  const read = (...texts: readonly string[]): Loaded => {
    for (const [index, path] of paths.entries()) expectWholePem(path, texts[index] ?? '');
    return loadPem(Object.fromEntries(entries.map(([name], index) => [name, texts[index]])));
  };
  try {
    return freshFiles({ paths, onTrouble, read });
  } catch (cause) {
    const words = `cannot set up TLS with ${paths.join(', ')}: ${thrownText(cause)}`;
    const remedy = 'they must be PEM files, and the key must be that of the certificate';
    throw new HearsayError('INVALID', `${withoutSecretPaths(words, paths)}; ${remedy}`);
  }
}
