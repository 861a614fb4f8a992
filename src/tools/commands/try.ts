import { HearsayError } from '../../base/errors.js';
import { printableJson } from '../../base/text/printable.js';
import type { BackupClient } from '../../client/api.js';
import type { Service } from '../../engine/service/define.js';
import { openPagedDatabase, ScratchStore, UNSAVED_LIMITS } from '../../engine/sqlite/index.js';
import { usageError } from '../../platform/flags/options.js';
import { MemoryDisk, MemoryJournal } from '../../platform/journal/memory-journal.js';
import { REPLICA_FLAGS } from '../../server/flags.js';
import { decodeSnapshot } from '../../server/replica/disk/snapshot.js';
import { type ReleaseVerdict, tryRelease } from '../../server/replica/tables/release-trial.js';
import { isServiceFile } from '../../server/service-flags.js';
import { ALLOW_STALE, BACKUP_OPTIONS, takeBackup } from '../cli/backups.js';
import { command, JSON_OUTPUT } from '../cli/command.js';
import { printableLines } from '../cli/errors.js';
import { CLUSTER_WITH_SERVICE, printAnswer } from '../cli/reach.js';
import type { Surroundings } from '../cli/surroundings.js';
import { transferring } from '../cli/transfer.js';
import { loadService, sqlWarnings } from '../service-file/own-service.js';

const REFUSED = 1;

interface Report extends ReleaseVerdict {
  readonly service: string;
  readonly version: number;
  /** The replica whose data were copied. */
  readonly replica: string;
}

export const tryCommand = command({
  about:
    "tries the service in --service on a copy of a running cluster's data, and changes nothing",
  notes: [
    'It reports what the first start of that release would refuse, and whether you can undo the release.',
    `Exit status: 0 if the release would start, ${REFUSED} if not.`,
  ],
  options: {
    cluster: CLUSTER_WITH_SERVICE,
    drop: REPLICA_FLAGS.drop,
    allowStale: ALLOW_STALE,
    json: JSON_OUTPUT,
  },

  async run({ cluster, drop = [], allowStale, json }, surroundings) {
    const given = cluster.service;
    if (given === undefined) throw usageError('try needs --service FILE, the release to try');
    const service = await loadService(given);
    const ofSql = isServiceFile(given) ? await sqlWarnings(service, given) : [];
    let verdictStatus = 0;
    const local = await surroundings.runningClusters();
    // Only the clusters of `hearsay up` are listed. A server is at the default address.
    const isListed = local.some((each) => each.service === service.name);
    const { service: _service, ...anyCluster } = cluster;
    const request = { cluster: isListed ? cluster : anyCluster, options: BACKUP_OPTIONS, json };
    const status = await printAnswer(request, surroundings, async (client) => {
      const tried = await tryOnCopy(client, { service, drop, allowStale }, surroundings);
      const report = { ...tried, warnings: [...service.warnings, ...ofSql, ...tried.warnings] };
      if (report.refusal !== null) verdictStatus = REFUSED;
      return json ? printableJson(report) : textOf(report);
    });
    return status || verdictStatus;
  },
});

interface Wanted {
  readonly service: Service;
  readonly drop: readonly string[];
  readonly allowStale: boolean;
}

async function tryOnCopy(
  client: BackupClient,
  { service, drop, allowStale }: Wanted,
  surroundings: Surroundings,
): Promise<Report> {
  const { cluster } = client;
  const { name, version } = service;
  if (cluster?.service !== name) {
    const cause = `this cluster runs the service ${cluster?.service}, not ${name}`;
    throw new HearsayError('INVALID', `${cause}: correct --service or --frontend`);
  }
  return transferring(null, surroundings, async (transfer) => {
    const { scheduler } = surroundings;
    const { header, snapshot } = await takeBackup(client, scheduler, transfer, { allowStale });
    // The changed pages go to a temporary file, so the state need not fit into memory.
    const store = new ScratchStore(decodeSnapshot(snapshot).database, transfer.folder);
    const database = await openPagedDatabase(store, UNSAVED_LIMITS, transfer.newSpool);
    transfer.onEnd(() => database.close());
    const journal = new MemoryJournal(new MemoryDisk());
    const verdict = await tryRelease({ service, database, journal, cluster, drop });
    return { service: name, version, replica: header.replica, ...verdict };
  });
}

function textOf(report: Report): string {
  const { service, version, replica, runningVersion, refusal, warnings, whyNotUndoable } = report;
  const release = `version ${version} of ${service}`;
  const data = `the data of ${replica}, which are of version ${runningVersion}`;
  const undoing = `the release ${whyNotUndoable ?? 'can be undone'}`;
  const lines = [
    ...warnings.map((warning) => `warning: ${warning}`),
    ...(refusal === null
      ? [`${release} would start on ${data}`, undoing]
      : [`${release} would be REFUSED on ${data}:`, `  ${refusal}`]),
  ];
  return lines.map(printableLines).join('\n');
}
