import { describeBytes } from '../../base/bytes.js';
import { HearsayError } from '../../base/errors.js';
import { FILE_HASH } from '../../base/file-reference.js';
import { NOW } from '../../base/operation-description.js';
import { printable, printableJson } from '../../base/text/printable.js';
import type { BackupClient } from '../../client/api.js';
import { argument, toggle } from '../../platform/flags/options.js';
import { valueType } from '../../platform/flags/values.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import { pause } from '../../platform/runtime/retry.js';
import { hashIn, sizeIn } from '../../server/files/file-ids.js';
import { type Ask, linesIn, listFiles, requestOf, settled } from '../../server/files/pieces.js';
import { command, JSON_OUTPUT } from '../cli/command.js';
import { CLUSTER, printAnswer } from '../cli/reach.js';

/** A member may not have executed the row's removal yet. */
const PATIENCE_MS = 3000;
const AGAIN_MS = 200;

const fileHash = valueType('the SHA-256 of a file, in 64 hex digits', (typed) =>
  FILE_HASH.test(typed.toLowerCase()) ? typed.toLowerCase() : undefined,
);

export const eraseCommand = command({
  about: 'erases a file that no row names, for good',
  notes: [
    'The file leaves all scopes, members, branches and S3. The cluster never stores the same bytes again.',
    'Older backups still contain the file.',
  ],
  options: {
    hash: argument('HASH', "the hash in the file's reference", fileHash),
    list: toggle('--list', 'erase nothing, and list the stored files that no row names'),
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  run({ hash, list, cluster, json }, surroundings) {
    if (list === (hash !== undefined))
      throw new HearsayError('INVALID', 'give either the HASH of a file, or --list');
    return printAnswer({ cluster, json }, surroundings, async (client) => {
      // Afterwards a member knows every acknowledged row.
      await client.query(NOW.name);
      if (hash === undefined) return listUnnamed(client.askFile.bind(client), json);
      const erasure = await erase(client, hash, surroundings.scheduler);
      return json ? printableJson(erasure) : describe(erasure);
    });
  },
});

async function listUnnamed(ask: Ask, json: boolean): Promise<string> {
  const files = (await listFiles(ask, 'unnamed')).map((id) => ({
    hash: hashIn(id),
    bytes: sizeIn(id),
  }));
  if (json) return printableJson({ files });
  const lines = files.map(({ hash, bytes }) => `${hash}  ${describeBytes(bytes)}`);
  return lines.join('\n') || 'rows name all stored files';
}

interface Erasure {
  readonly hash: string;
  /** The scopes in which the file was stored. */
  readonly scopes: number;
  readonly freedBytes: number;
  /** The members and branches that erase their copies when they return. */
  readonly absent: readonly string[];
}

async function erase(client: BackupClient, hash: string, scheduler: Scheduler): Promise<Erasure> {
  const ask: Ask = client.askFile.bind(client);
  const ids = await copiesOfUnnamed(ask, hash, scheduler);
  await settled(ask, requestOf('erase', hash));
  const { members, branches = [] } = await client.status();
  const absent = [
    ...members.filter(({ valueTS }) => valueTS === null),
    ...branches.filter(({ absentMs }) => absentMs > 0),
  ];
  const freedBytes = ids.reduce((sum, id) => sum + sizeIn(id), 0);
  return { hash, scopes: ids.length, freedBytes, absent: absent.map(({ name }) => name) };
}

async function copiesOfUnnamed(ask: Ask, hash: string, scheduler: Scheduler): Promise<string[]> {
  for (const untilMs = scheduler.monotonicMs() + PATIENCE_MS; ; await pause(scheduler, AGAIN_MS)) {
    try {
      return linesIn(await ask(requestOf('erasable', hash)));
    } catch (error) {
      const mayPass =
        error instanceof HearsayError && ['REFUSED', 'UNAVAILABLE'].includes(error.code);
      if (!mayPass || scheduler.monotonicMs() >= untilMs) throw error;
    }
  }
}

function describe({ hash, scopes, freedBytes, absent }: Erasure): string {
  const result =
    scopes > 0 ? `which frees ${describeBytes(freedBytes)}` : 'but no reachable member had it';
  return [
    `${hash} is erased, ${result}`,
    ...absent.map((name) => printable(`${name} is absent, and erases its copy when it returns`)),
  ].join('\n');
}
