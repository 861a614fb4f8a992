/** Finds the updates whose records were only on a deleted or rolled-back disk of a real process. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { MemorySpool } from '../../src/base/byte-source.js';
import { connectForCommand } from '../../src/client/connect.js';
import { takeBackup } from '../../src/tools/cli/backups.js';
import { Membership } from '../../src/log/membership.js';
import type { TravellingRecord } from '../../src/log/record.js';
import { RealScheduler } from '../../src/platform/runtime/system.js';
import { decodeSnapshot } from '../../src/server/replica/disk/snapshot.js';
import { openLevelJournal } from '../../src/platform/journal/level-journal.js';
import { decodeGroup } from '../../src/wire/journal-group.js';
import { markLosses } from '../check/exemptions.js';
import type { History } from '../check/history.js';
import { idsIn } from '../invariants/names.js';
import type { Entrance } from '../processes/cluster.js';
import type { HistoryRecorder } from '../sim/checks/recorder.js';

export class DiskLosses {
  /** The records that replicas had created on the lost disks. */
  #records: TravellingRecord[] = [];

  /** Reads the journal of a dead replica that is about to lose its disk. */
  async note(name: string, directory: string): Promise<void> {
    // A replica that was killed early has no directory yet.
    if (!existsSync(join(directory, 'hearsay.json'))) return;
    const journal = await openLevelJournal({ folder: join(directory, 'journal'), create: false });
    for await (const { bytes } of journal.groups()) {
      const { records } = decodeGroup(bytes);
      this.#records.push(...records.filter(({ origin }) => origin.startsWith(`${name}.`)));
    }
    await journal.close();
  }

  /** Forgets the records that survived, according to a backup. The cluster must be idle. */
  async forgetSurvivors({ urls, options }: Entrance): Promise<void> {
    if (this.#records.length === 0) return;
    const client = await connectForCommand(urls, options);
    const transfer = { newSpool: () => new MemorySpool(), progressOf: () => () => {}, warn() {} };
    try {
      const { snapshot } = await takeBackup(client, new RealScheduler(), transfer);
      const { membership, valueTimestamp } = decodeSnapshot(snapshot).state;
      const closed = membership && new Membership(membership);
      this.#records = this.#records.filter(
        ({ origin, seq }) => seq > (closed?.finalOf(origin) ?? valueTimestamp.get(origin)),
      );
    } finally {
      await client.close();
    }
  }

  mark(history: History, { sessionNames }: HistoryRecorder): History {
    const ids = this.#records
      .flatMap(idsIn)
      .map(({ session, n }) => `${sessionNames.get(session)}:${n}`);
    return markLosses(history, new Map(ids.map((id) => [id, 'lost disk'])));
  }
}
