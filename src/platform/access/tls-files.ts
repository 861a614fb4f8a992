/** Certificate, key and authorities of a process, from their files. */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { HearsayError, thrownText } from '../../base/errors.js';
import { withoutSecretPaths } from '../../base/text/secrets.js';
import {
  ExpiryWarnings,
  isRenewalDue,
  type WatchedCertificate,
  watchedCertificates,
} from './certificate-expiry.js';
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
  readonly certificates: readonly WatchedCertificate[];
}

/** Getters for the current contents of the files. Each call reloads changed files, and logs the warnings that are due. */
export interface OpenTls {
  /** The same object until a file changes. */
  readonly identity: () => SecureContextOptions;
  readonly certificates: () => readonly (WatchedCertificate & { readonly isRenewalDue: boolean })[];
}

/**
 * Throws INVALID if TLS cannot use the files. A certificate outside its validity is only reported, because a renewal
 * needs no restart.
 */
export function openTls(
  files: TlsFiles,
  onProblem: (words: string) => void,
  wallMs: () => number = Date.now,
): OpenTls {
  const load = reloadingFiles(files, onProblem);
  const warnings = new ExpiryWarnings(files, onProblem);
  const current = (): Loaded => {
    const loaded = load();
    warnings.check(loaded.certificates, wallMs());
    return loaded;
  };
  current();
  return {
    identity: () => current().identity,
    certificates: () =>
      current().certificates.map((each) => ({
        ...each,
        isRenewalDue: isRenewalDue(each, wallMs()),
      })),
  };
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
  // OpenSSL compares certificate and key only if both have the same algorithm.
  if (
    cert !== undefined &&
    key !== undefined &&
    !new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))
  ) {
    throw new Error('the key belongs to another certificate');
  }
  return { identity, certificates: watchedCertificates(identity) };
}

function reloadingFiles(files: TlsFiles, onProblem: (words: string) => void): () => Loaded {
  const entries = Object.entries({ ...files } as Record<string, string>);
  const paths = entries.map(([, path]) => path);
  const read = (...texts: readonly string[]): Loaded => {
    for (const [index, path] of paths.entries()) expectWholePem(path, texts[index] ?? '');
    return loadPem(Object.fromEntries(entries.map(([name], index) => [name, texts[index]])));
  };
  try {
    return freshFiles({ paths, onProblem, read });
  } catch (cause) {
    const words = `cannot set up TLS with ${paths.join(', ')}: ${thrownText(cause)}`;
    const remedy = 'they must be PEM files, and the key must be that of the certificate';
    throw new HearsayError('INVALID', `${withoutSecretPaths(words, paths)}; ${remedy}`);
  }
}
