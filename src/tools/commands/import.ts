import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import { LIMITS } from '../../base/limits.js';
import { printable } from '../../base/text/printable.js';
import {
  argument,
  flag,
  forbid,
  toggle,
  usageError,
  type Values,
} from '../../platform/flags/options.js';
import { listOf, oneOf, text, valueType, wholeNumber } from '../../platform/flags/values.js';
import type { RecordOptions } from '../../platform/ports/source.js';
import type { Service } from '../../engine/service/define.js';
import { openScratchDatabase } from '../../engine/sqlite/index.js';
import { DEFAULT_ADMINISTRATOR } from '../../server/flags.js';
import { DEFAULT_SERVICE, SERVICE } from '../../server/service-flags.js';
import { pause } from '../../platform/runtime/retry.js';
import { patiently } from '../../server/files/patience.js';
import { prepareInitialState } from '../../server/process/initial-state.js';
import { command } from '../cli/command.js';
import { Notices, showingProgress } from '../cli/notices.js';
import { printAnswer, REMOTE_CLUSTER } from '../cli/reach.js';
import type { Surroundings } from '../cli/surroundings.js';
import { transferring } from '../cli/transfer.js';
import { fileIdsIn, uploadFiles } from '../export/file-folder.js';
import { runningCluster } from '../../imports/rows/destination.js';
import { importRows } from '../../imports/rows/import-rows.js';
import type { Rename } from '../../imports/rows/names.js';
import { loadService } from '../service-file/own-service.js';

const rename = valueType('OLD=NEW or TABLE.OLD=NEW', (typed): Rename | undefined => {
  const [, from, to] = /^([^=]+)=\s*(\w+)\s*$/.exec(typed) ?? [];
  return from === undefined || to === undefined ? undefined : { from, to };
});

const separator = valueType('one sign, or tab', (typed) =>
  ['tab', '\\t'].includes(typed) ? '\t' : /^[^"\r\n]$/.exec(typed)?.[0],
);

/** Each decides what a file leaves open. */
const READING = {
  encoding: flag('--encoding NAME', 'the encoding of text that is not UTF-8, such as windows-1252'),
  separator: flag('--separator SIGN', 'the sign between the cells of CSV files, or tab', separator),
  quotes: flag(
    '--quotes',
    'how a quoted cell writes a quote; none if every quote is text',
    oneOf(['double', 'backslash', 'none']),
  ),
  header: flag('--header LINE', "the number of the header's line", wholeNumber(1, 1_000_000)),
  totals: flag('--totals', 'what to do with rows that look like totals', oneOf(['skip', 'keep'])),
  decimal: flag('--decimal SIGN', 'the decimal sign in CSV files: . or ,', oneOf(['.', ','])),
  dates: flag(
    '--dates',
    'the order of day and month in dates',
    oneOf(['day-first', 'month-first']),
  ),
  null: flag(
    '--null TEXT',
    "the cell that stands for no value, such as NULL; '' if only an empty cell does",
  ),
  ignore: flag(
    '--ignore COLUMN,…',
    'leave out each COLUMN or TABLE.COLUMN; * for all that fill nothing',
    listOf(text),
  ),
};

const FOR_RUNNING_CLUSTER = {
  table: flag('--table NAME', 'fill only this table'),
  replaces: toggle(
    '--replace',
    'also update the rows whose keys exist, in the columns that the files have',
  ),
  setsCounters: toggle('--counters', "with --replace, also give existing rows the files' counts"),
  hasNewCodes: toggle('--new-codes', "accept a code such as 17 in place of the cluster's 0017"),
  newHomes: flag(
    '--new-homes NAME,…',
    "accept these homes, although they resemble a branch's name",
    listOf(text),
  ),
  isAgain: toggle(
    '--again',
    'also add the rows that were removed after an earlier run of this import',
  ),
  values: flag(
    '--values',
    "whether values pass their columns' schemas (input), or not (stored); default stored for an export",
    oneOf(['input', 'stored']),
  ),
  isConverted: toggle(
    '--converted',
    "accept an export although a migration's CONVERT lies between its version and the service's",
  ),
  files: flag('--files DIR', 'also store the files that "hearsay export --files" has written'),
  isDryRun: toggle('--dry-run', 'check the rows, count what would change, and write nothing'),
  user: flag(
    '--user USER',
    `the administrator, if there is no token (default ${DEFAULT_ADMINISTRATOR})`,
  ),
  cluster: REMOTE_CLUSTER,
};

const OPTIONS = {
  folder: argument('DIR|FILE', 'the folder or file to import').required(),
  service: SERVICE.default(DEFAULT_SERVICE),
  data: flag('--data DIR', 'build the initial state of a future cluster in this data folder'),
  renames: flag(
    '--map OLD=NEW,…',
    'the declared name for a table, a COLUMN or a TABLE.COLUMN of the files',
    listOf(rename),
  ),
  ...READING,
  ...FOR_RUNNING_CLUSTER,
};

type ImportOptions = Values<typeof OPTIONS>;

export const importCommand = command({
  about: 'adds the rows of files to a running cluster, or builds the initial state of a new one',
  notes: [
    'A running cluster takes CSV, JSON Lines and SQLite files. If one row is wrong or ambiguous, nothing is written. Without --replace, rows whose keys exist stay unchanged.',
    "With --data, the service's seed reads a folder, a zip file or an SQLite file. Without a seed, the files fill the tables of their names.",
    'Exit status: 0 done, 1 refused, 2 wrong rows or arguments, 3 no answer.',
  ],
  options: OPTIONS,

  check(_, given) {
    if (!given.has('--data') && !given.has('--service'))
      throw usageError(
        '--data DIR is missing for a new cluster, or --service FILE for a running one',
      );
    if (given.has('--counters') && !given.has('--replace'))
      throw usageError('--counters needs --replace; a new row always gets its counts');
    const flags = Object.values(FOR_RUNNING_CLUSTER).flatMap(({ syntax }) => syntax);
    const why = '--data prepares a new cluster; omit it to fill a running one';
    forbid(
      given,
      '--data',
      flags.map(({ name }) => name),
      why,
    );
  },

  async run(options, surroundings) {
    const service = await loadService(options.service);
    return options.data === undefined
      ? fillRunningCluster(service, options, surroundings)
      : buildInitialState(service, options, options.data, surroundings);
  },
});

const readingIn = (options: ImportOptions): RecordOptions =>
  Object.fromEntries(
    Object.entries(options).filter(([name, value]) => name in READING && value !== undefined),
  );

/** The longest time without a turn of the event loop, in which the client answers pings. */
const BUSY_MS = 200;

function fillRunningCluster(
  service: Service,
  options: ImportOptions,
  surroundings: Surroundings,
): Promise<number> {
  const { folder: path, renames = [], files, table, values, replaces, isAgain, isDryRun } = options;
  const { scheduler, stderr, environment } = surroundings;
  if (service.recording.tables.size === 0)
    throw usageError(
      `a running cluster imports only into \`tables\`, and ${service.name} has none: give --service FILE, or --data DIR for a new cluster`,
    );
  const hasToken = Boolean(options.cluster.token ?? environment['HEARSAY_TOKEN']);
  const { user = hasToken ? '' : DEFAULT_ADMINISTRATOR } = options;
  const request = {
    path,
    service,
    renames,
    table,
    values,
    isConverted: options.isConverted,
    replaces,
    setsCounters: options.setsCounters,
    hasNewCodes: options.hasNewCodes,
    newHomes: options.newHomes,
    isAgain,
    isDryRun,
    notation: readingIn(options),
  };
  let restedAtMs = scheduler.monotonicMs();
  const rest = async (): Promise<void> => {
    if (scheduler.monotonicMs() - restedAtMs < BUSY_MS) return;
    await pause(scheduler, 1);
    restedAtMs = scheduler.monotonicMs();
  };
  return printAnswer(
    {
      cluster: { ...options.cluster, service: options.service },
      options: { user, timeoutMs: LIMITS.timeoutMs },
      json: false,
    },
    surroundings,
    async (client) => {
      const ids = files === undefined ? [] : fileIdsIn(files);
      const ask = patiently((piece) => client.askFile(piece), scheduler);
      const storeFiles =
        files === undefined
          ? undefined
          : () =>
              transferring(null, surroundings, (transfer) =>
                uploadFiles(ask, ids, files, transfer.progressOf('storing files')),
              );
      const lines = await importRows(
        runningCluster(client, service),
        { ...request, storeFiles },
        {
          openScratch: () => openScratchDatabase(tmpdir()),
          print: new Notices(stderr).say,
          showing: (verb, work) =>
            showingProgress(path, stderr, (show) => work((done) => (show(done), rest())), verb),
        },
      );
      return lines.join('\n');
    },
  );
}

async function buildInitialState(
  service: Service,
  options: ImportOptions,
  data: string,
  { stdout, stderr }: Surroundings,
): Promise<number> {
  const { folder } = options;
  const { stateHash, database } = await showingProgress(folder, stderr, (onProgress) =>
    prepareInitialState({
      service,
      data: resolve(data),
      importFrom: folder,
      options: readingIn(options),
      renames: options.renames,
      onProgress,
      onNotice: new Notices(stderr).say,
    }),
  );
  const words = `${data} begins with state ${stateHash} (${database.length} bytes) from ${folder}`;
  stdout.write(`${printable(words)}\n`);
  return 0;
}
