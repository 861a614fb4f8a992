import { resolve } from 'node:path';
import { printable } from '../../base/text/printable.js';
import { argument, flag } from '../../platform/flags/options.js';
import { DEFAULT_SERVICE, SERVICE } from '../../server/flags.js';
import { prepareInitialState } from '../../server/process/initial-state.js';
import { command } from '../cli/command.js';
import { Notices, showingProgress } from '../cli/notices.js';
import { loadService } from '../service-file/own-service.js';

export const importCommand = command({
  about: 'checks initial data and builds the initial state, without starting a cluster',
  options: {
    folder: argument('DIR|FILE', 'the folder or the zip or SQLite file to import').required(),
    service: SERVICE.default(DEFAULT_SERVICE),
    data: flag('--data DIR', 'data folder of the future cluster').required(),
  },

  async run({ folder, data, service: chosen }, { stdout, stderr }) {
    const service = await loadService(chosen);
    const { stateHash, database } = await showingProgress(folder, stderr, (onProgress) =>
      prepareInitialState({
        service,
        data: resolve(data),
        importFrom: folder,
        onProgress,
        onNotice: new Notices(stderr).say,
      }),
    );
    const words = `${data} begins with state ${stateHash} (${database.length} bytes) from ${folder}`;
    stdout.write(`${printable(words)}\n`);
    return 0;
  },
});
