/** The three pages of `hearsay help`: all commands, one command, one service. */

import { usageOf } from '../lines/pairs.js';
import { columns, helpText, type Row, rowOf } from '../../platform/flags/help.js';
import { syntaxOf, type Table } from '../../platform/flags/options.js';
import { settingFlagsOf } from '../../server/flags.js';
import type { Service } from '../../engine/service/define.js';
import { DEFAULT_SERVICE } from '../../server/service-flags.js';
import { serviceByName, services } from '../../services/registry.js';
import { type Command, type Commands, loadAll, tableOf } from './command.js';

/** Returns the options that help and completion show. */
export const shownTableOf = (command: Command, service = serviceByName(DEFAULT_SERVICE)): Table =>
  tableOf(command, service);

export async function overview(commands: Commands): Promise<string> {
  const all = await loadAll(commands);
  return [
    'usage: hearsay COMMAND [ARGUMENTS] [FLAGS]',
    '',
    ...columns(all.map(([name, { about }]) => [name, about])),
    '',
    '"hearsay help COMMAND" lists the arguments and flags of a command.',
    '"hearsay help --service NAME|FILE" lists the operations of a service.',
    '"hearsay --version" prints the version.',
  ].join('\n');
}

/** The help of `query` and `update` ends with the operations of `service`, or of all built-in services. */
export function commandHelp(name: string, command: Command, service?: Service): string {
  const { about, notes = [] } = command;
  const program = `hearsay ${name}`;
  const text = helpText(program, shownTableOf(command, service), [
    `${program} ${about}.`,
    ...notes,
  ]);
  if (name !== 'query' && name !== 'update') return text;
  const lists = (service === undefined ? [...services.values()] : [service]).flatMap((each) => {
    const usages = each.operations.filter(({ kind }) => kind === name).map(usageOf);
    const heading = `${name === 'query' ? 'queries' : 'updates'} of ${each.name}:`;
    return ['', heading, ...usages.map((usage) => `  ${usage}`)];
  });
  return [text, ...lists].join('\n');
}

export function serviceHelp(service: Service): string {
  const rowsOf = (wanted: 'query' | 'update'): Row[] =>
    service.operations
      .filter(({ kind }) => kind === wanted)
      .map((operation) => [usageOf(operation), operation.about]);
  const section = (heading: string, rows: readonly Row[]): string[] =>
    rows.length === 0 ? [] : ['', heading, ...columns(rows)];
  return [
    `${service.name}, version ${service.version}`,
    ...section('hearsay query NAME key=value…', rowsOf('query')),
    ...section('hearsay update NAME key=value…', rowsOf('update')),
    ...section('hearsay up, hearsay frontend', syntaxOf(settingFlagsOf(service)).map(rowOf)),
    ...service.warnings.flatMap((warning) => ['', `warning: ${warning}`]),
  ].join('\n');
}
