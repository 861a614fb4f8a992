/** Certificate, key and authorities of a process, from their files. */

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

/** Returns a getter for the files' current contents. Throws INVALID if TLS cannot use them. */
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
    const words = `cannot set up TLS with ${paths.join(', ')}: ${thrownText(cause)}`;
    const remedy = 'they must be PEM files, and the key must be that of the certificate';
    throw new HearsayError('INVALID', `${withoutSecretPaths(words, paths)}; ${remedy}`);
  }
}
