/** What the clients of this process show and ask to see. The command line counts before the environment. */

import { readFileSync } from 'node:fs';
import { HearsayError, thrownText } from '../base/errors.js';
import type { ClientOptions } from '../client/api.js';
import type { Environment } from '../flags/options.js';

export interface Credentials {
  /** A file of CA certificates. */
  readonly ca?: string;
  /** A token, or a file that contains one. */
  readonly token?: string;
}

/** What every token looks like, and hardly any file. */
const TOKEN = /^eyJ[\w-]+\.[\w-]+\.[\w-]+$/;

/** Throws HearsayError INVALID where a file is not there. */
export function credentialsFrom(
  flags: Credentials,
  environment: Environment,
): Pick<ClientOptions, 'ca' | 'token'> {
  const { ca = environment['HEARSAY_TLS_CA'], token = environment['HEARSAY_TOKEN'] } = flags;
  return {
    ...(ca ? { ca: textOf(ca) } : {}),
    ...(token ? { token: TOKEN.test(token) ? token : textOf(token).trim() } : {}),
  };
}

function textOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (cause) {
    throw new HearsayError('INVALID', `cannot read ${file}: ${thrownText(cause)}`, { cause });
  }
}
