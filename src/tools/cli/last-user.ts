/** Remembers the shop's latest customer between starts. Without a writable home folder, nothing is remembered. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { PRIVATE_FOLDER } from '../../platform/files/private-files.js';
import { userData } from './user-folder.js';

/** The file lies beside the service's data folder, so that `--reset` and `--ephemeral` do not affect it. */
const fileOf = (service: string): string => userData(`${service}.last-user`);

export const lastUser = (service: string): string =>
  orElse(() => readFileSync(fileOf(service), 'utf8'), '');

export function rememberUser(service: string, user: string): void {
  orElse(() => {
    mkdirSync(dirname(fileOf(service)), { recursive: true, mode: PRIVATE_FOLDER });
    writeFileSync(fileOf(service), user);
  }, undefined);
}
