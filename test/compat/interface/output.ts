/** Lists the fields that programs parse in the output of commands and in HTTP answers. A real server gives them. */

import { writeFileSync } from 'node:fs';
import { reservePorts } from '../../../lab/processes/ports.js';
import { until } from '../../tools/cli/hearsay-process.js';
import { Installation } from '../installation.js';

/** The keys of these objects are data, such as the names of replicas. */
const MAPS = /(timestamp|TS|RoundTripsMs|\.rows|\.args|\.key)$/;

function fieldsOf(path: string, value: unknown): string[] {
  if (Array.isArray(value)) return [path, ...value.flatMap((item) => fieldsOf(`${path}[]`, item))];
  if (typeof value !== 'object' || value === null || MAPS.test(path)) return [path];
  return [
    path,
    ...Object.entries(value).flatMap(([key, inner]) => fieldsOf(`${path}.${key}`, inner)),
  ];
}

const fieldsIn = (path: string, jsonLines: string): string[] =>
  jsonLines
    .trim()
    .split('\n')
    .flatMap((line) => fieldsOf(path, JSON.parse(line)));

const REQUESTS: readonly (readonly [path: string, body?: object])[] = [
  ['/livez'],
  ['/readyz'],
  ['/metrics'],
  ['/v1/key'],
  ['/v1/update/sell', { id: 'tea' }],
  ['/v1/update/spoil', { id: 'tea' }],
  ['/v1/update/unknown', {}],
  ['/v1/query/sold', { id: 'tea' }],
  ['/v1/sql', { sql: 'SELECT 1' }],
  ['/v1/changes'],
];

async function httpLines(url: string): Promise<string[]> {
  const lines: string[] = [];
  for (const [path, body] of REQUESTS) {
    const response = await fetch(
      url.replace('ws', 'http') + path,
      body && { method: 'POST', body: JSON.stringify(body) },
    );
    const [type = ''] = response.headers.get('content-type')?.split(';') ?? [];
    const text = await response.text();
    const headers = [...response.headers.keys()].filter((name) => name.startsWith('hearsay'));
    lines.push(...[response.status, type, ...headers].map((fact) => `answer ${path}: ${fact}`));
    if (type.endsWith('json')) lines.push(...fieldsIn(`answer ${path} `, text));
  }
  return lines;
}

/** `spoil` passes its check, and then fails. */
const SERVICE = `import { defineService } from 'hearsay';
import { z } from 'zod';
const call = { anonymous: true, args: z.object({ id: z.string() }) };
let runs = 0;
export default defineService({
  name: 'till',
  tables: { items: { key: { id: z.string() }, counters: ['sold'] } },
  queries: { sold: { ...call, run: (db, { id }) => db.get('SELECT sold FROM items WHERE id = ?', [id])?.sold ?? 0 } },
  updates: {
    sell: { ...call, ordering: 'causal', apply(db, key) { db.ensure('items', key); db.add('items', key, { sold: 1 }); } },
    spoil: { ...call, ordering: 'causal', logs: 'call', apply() { if (runs++ > 0) throw new Error('spoilt'); } },
  },
});`;

export async function outputLines(): Promise<string[]> {
  const installation = new Installation();
  try {
    const service = installation.path('service.mjs');
    writeFileSync(service, SERVICE);
    const flags = ['--init', '--service', service, '--data', installation.path('data')];
    const { url } = await installation.serve('rm-1', await reservePorts(2), flags);
    // A server is ready before its first election, and `view` is null until then.
    await until('the first view', async () => {
      const status = await installation.run('status', '--json', '--frontend', url);
      return (JSON.parse(status) as { view: object | null }).view;
    });
    const lines = await httpLines(url);
    const backup = installation.path('backup.hearsay');
    for (const [line, ...rest] of [
      ['update sell id=tea --json'],
      ['query sold id=tea --json'],
      ['status --json'],
      ['sql --json', 'SELECT 1'],
      ['failed list --json'],
      ['failed retry --all --json'],
      ['failed discard --all --json'],
      ['changes'],
      ['backup --json', backup],
    ] as const) {
      const { status, stdout } = await installation.start(
        ...line.split(' '),
        ...rest,
        '--frontend',
        url,
      ).ended;
      lines.push(`output ${line}: exit ${status}`, ...fieldsIn(`output ${line} `, stdout));
    }
    return [
      ...lines,
      ...fieldsIn('output verify --json ', await installation.run('verify', backup, '--json')),
    ];
  } finally {
    await installation.close();
  }
}
