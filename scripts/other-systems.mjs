/**
 * Skips the tests that cannot run on Windows or macOS, and adds the reason to their titles. Mocha loads this file first
 * (.mocharc.json). TEST_SYSTEM=win32 or darwin imitates the choice of that system.
 */

/** A test is `PATH` or `PATH: WORDS`: the beginning of its path under test/, and a part of its title. */
export const NEEDS = [
  {
    need: 'signals',
    missingOn: ['win32'],
    tests: [
      'chaos/run.',
      'compat/rolling.',
      'engine/sqlite/pages/postgres-outages.',
      'integration/discovery.: while etcd is away',
      'integration/durability.: a replica is stopped for seconds',
      'integration/failover.: a primary that is stopped',
      'integration/fetch.: scenario 18',
      'integration/members.: a directory that is put back',
      'integration/start-data.',
      'integration/starts.',
      'integration/statuses.: SIGTERM',
      'platform/access/tls.: SIGHUP',
      'platform/access/warnings.',
      'server/metrics/served.: how far a member is behind',
      'soak/round.',
      'tools/archive/restore-until.',
      'tools/cli/commands.integration.: find the cluster by themselves',
      'tools/cli/commands.integration.: until a signal',
      'tools/cli/commands.integration.: started by hand',
      'tools/cli/data-refusals.integration.',
      'tools/cli/failed.integration.: resolves them',
      'tools/cli/own-service.integration.: runs as a cluster of processes',
      'tools/cli/serve.integration.: SIGTERM',
      'tools/cli/start-end.',
      'tools/cli/up-numbers.integration.',
      'tools/cli/up.integration.',
      'tools/cli/watch.integration.',
      'tools/page/board.integration.',
      'tools/terminal/first-hour.integration.',
      'tools/terminal/terminal.integration.',
    ],
  },
  {
    need: 'a POSIX shell',
    missingOn: ['win32'],
    tests: [
      'docs/certificates.',
      'docs/coding.',
      'docs/http.',
      'docs/operating.',
      'docs/vite.',
      'engine/limits/watchdog.',
      'platform/journal/journal-process.',
      'tooling/launch.',
      'tools/cli/command-words.integration.',
      'tools/cli/completion.integration.',
      'tools/cli/export.integration.: where the disk is full',
      'tools/cli/files.integration.',
      'tools/cli/guide.',
    ],
  },
  {
    need: 'POSIX links and permissions',
    missingOn: ['win32'],
    tests: [
      'docs/readme.integration.',
      'offline/folder.integration.: to other accounts',
      'server/storage/backup-file.: keeps the mode',
      'tools/cli/earlier-backup.: with the usual umask',
      'tooling/package.',
      'tooling/runtimes.',
      "tools/cli/default-data.: data in a package's folder",
      'tools/service-file/loading.',
    ],
  },
  {
    need: 'Linux',
    missingOn: ['win32', 'darwin'],
    tests: [
      'bench/bed.',
      'bench/beside/beside.integration.',
      'bench/memory.: how large a process once was',
      'crash/',
      'deploy/recipes.integration.',
      'integration/damage-remedies.',
      'integration/disk-state.: when a checkpoint does not',
      'integration/namespaces.',
      'platform/journal/journal-process.: survives a full disk',
      'platform/transport/open-files.: that Linux reports',
      'server/service/builds.integration.: explains a divergence',
      'server/storage/data-directory.: that a killed process may have left unsynced',
      'server/storage/data-directory.: where nothing can be made',
      'tools/cli/commands.integration.: their output was not written',
      'tools/cli/files.integration.: if the data do not arrive',
    ],
  },
];

const system = process.env.TEST_SYSTEM ?? process.platform;

function matches(row, { file = '', title }) {
  const [path, words = ''] = row.split(': ');
  return file.replaceAll('\\', '/').includes(`/dist/test/${path}`) && title.includes(words);
}

function skipWithin(suite) {
  for (const part of [...suite.suites, ...suite.tests]) {
    const lack = NEEDS.find(
      ({ missingOn, tests }) =>
        missingOn.includes(system) && tests.some((row) => matches(row, part)),
    );
    if (lack !== undefined) {
      part.title += ` (needs ${lack.need})`;
      part.pending = true;
      if ('suites' in part) dropHooks(part);
    } else if ('suites' in part) skipWithin(part);
  }
}

/** Mocha still runs the hooks that a suite had before it became pending. */
function dropHooks(suite) {
  for (const name of ['beforeAll', 'afterAll']) suite.getHooks(name).length = 0;
  suite.suites.forEach(dropHooks);
}

export const mochaHooks = {
  beforeAll() {
    skipWithin(this.test.parent);
  },
};
