/**
 * A whole cluster in this process: 3 replicas and a front end, with real sockets and journals on disk. None of
 * them ever waits for a processor that another one has, so processor time is all that an operation costs.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeAuthority, makeCertificate } from '../lab/processes/certificates.js';
import type { TlsFiles } from '../src/platform/access/tls-files.js';
import type { ClientOptions } from '../src/client/api.js';
import { startInProcess } from '../src/tools/cluster/in-process.js';
import { kv } from '../src/services/kv/kv.js';

export interface InsideInit {
  /** An empty folder for journals and logs. */
  readonly data: string;
  readonly metrics: boolean;
  readonly gossipLog: 'on' | 'off';
  readonly page: boolean;
  /** Everything is encrypted, with certificates of an authority of its own. */
  readonly secure: boolean;
}

export interface Inside {
  /** Of the front end. */
  readonly url: string;
  /** What its clients have to know: its authority, where it has a certificate. */
  readonly options: Pick<ClientOptions, 'ca'>;
}

/** Resolves once all are ready. It ends with the process. */
export async function startInside(init: InsideInit): Promise<Inside> {
  const { data, secure, ...extras } = init;
  const tls = secure ? await writeCertificate(data) : null;
  const cluster = await startInProcess(
    { service: kv, dataDir: data },
    { ...extras, logDirectory: data, tls },
  );
  const [url = ''] = cluster.frontends;
  return { url, options: tls === null ? {} : { ca: readFileSync(tls.ca, 'utf8') } };
}

async function writeCertificate(folder: string): Promise<Required<TlsFiles>> {
  const authority = await makeAuthority('bench');
  const { cert, key } = await makeCertificate(authority);
  const files = { cert: join(folder, 'cert'), key: join(folder, 'key'), ca: join(folder, 'ca') };
  writeFileSync(files.cert, cert);
  writeFileSync(files.key, key);
  writeFileSync(files.ca, authority.cert);
  return files;
}
