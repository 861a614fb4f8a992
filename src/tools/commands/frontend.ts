import { usageError } from '../../platform/flags/options.js';
import { FRONTEND_FLAGS, locatesCluster, serviceSettings } from '../../server/flags.js';
import { command } from '../cli/command.js';
import { jobNamesOf, openJobs } from '../jobs/open-jobs.js';
import { COMPILED_ENDING } from '../service-file/compiled.js';
import { loadService } from '../service-file/own-service.js';
import { launcherOptions, runProcess, withReloadSignal } from '../cli/run-process.js';

export const frontendCommand = command({
  about: 'runs one front end',
  notes: ['A front end passes client requests to the replicas. It stores no data.'],
  options: (service) => ({ ...FRONTEND_FLAGS, settings: serviceSettings(service) }),

  check(_options, given) {
    if (!locatesCluster(given)) throw usageError('frontend needs --join, --discover or --members');
  },

  async run(flags, surroundings) {
    const { runFrontend } = await import('../../server/process/frontend.js');
    const service = await loadService(flags.service);
    const printsFaults = flags.service.endsWith(COMPILED_ENDING);
    using jobs = await openJobs(flags, jobNamesOf(service));
    const options = {
      ...flags,
      ...launcherOptions(surroundings),
      service,
      printsFaults,
      jobCode: jobs.code,
    };
    return await runProcess(() => runFrontend(options), withReloadSignal(options, surroundings));
  },
});
