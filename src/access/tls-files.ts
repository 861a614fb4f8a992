/** Certificate, key and authorities of a process, from their files. */

import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { HearsayError, thrownText } from '../base/errors.js';
import { withoutSecretPaths } from '../base/secrets.js';
import { freshFiles } from './fresh-files.js';

/** Paths of PEM files. */
export interface TlsFiles {
  readonly cert?: string;
  readonly key?: string;
  /** Authorities whose certificates the others have. @default those that the system trusts */
  readonly ca?: string;
}

/** The files as they are each time. Throws HearsayError INVALID where they do not fit now. */
export function openTls(
  files: TlsFiles,
  onTrouble: (words: string) => void,
): () => SecureContextOptions {
  const entries = Object.entries({ ...files } as Record<string, string>);
  const paths = entries.map(([, path]) => path);
  const read = (...texts: readonly string[]): SecureContextOptions => {
    const identity = Object.fromEntries(entries.map(([name], index) => [name, texts[index]]));
    createSecureContext(identity);
    return identity;
  };
  try {
    return freshFiles({ paths, onTrouble, read });
  } catch (cause) {
    const words = `TLS cannot begin with ${paths.join(', ')}: ${thrownText(cause)}`;
    const remedy = 'they must be PEM files, and the key must be that of the certificate';
    throw new HearsayError('INVALID', `${withoutSecretPaths(words, paths)}; ${remedy}`);
  }
}
