/** Generates the last two sections of docs/reference/cli.md from the declarations of the commands. */

import { LAB_COMMANDS } from '../../lab/commands/index.js';
import { rowOf } from '../../src/platform/flags/help.js';
import { syntaxOf } from '../../src/platform/flags/options.js';
import { loadAll, tableOf } from '../../src/tools/cli/command.js';
import { COMMANDS } from '../../src/tools/commands/index.js';

export const CLI_PAGE = 'docs/reference/cli.md';

const MARKER = '<!-- "npm run docs" generates the rest of this page. -->';

const commands = await loadAll({ ...COMMANDS, ...LAB_COMMANDS });

type Cells = readonly string[];

function table(header: Cells, rows: readonly Cells[]): string {
  return [header, header.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replace(/[|$]/g, '\\$&')).join(' | ')} |`)
    .join('\n');
}

function commandRows(): Cells[] {
  return commands.map(([name, command]) => {
    const words = syntaxOf(tableOf(command))
      .filter(({ kind }) => kind !== 'flag')
      .map((word) => (word.isRequired ? word.name : `[${word.name}]`));
    return [`\`${[name, ...words].join(' ')}\``, command.about];
  });
}

/** Commands share a row if they describe a flag in the same words. */
function flagRows(): Cells[] {
  const flags = new Map<string, { usage: string; about: string; names: string[] }>();
  for (const [name, command] of commands) {
    const rows = syntaxOf(tableOf(command))
      .filter(({ kind }) => kind === 'flag')
      .map(rowOf);
    for (const [usage, about] of rows) {
      const key = `${usage} ${about}`;
      flags.set(key, { usage, about, names: [...(flags.get(key)?.names ?? []), name] });
    }
  }
  return [...flags.values()]
    .sort((one, other) => one.usage.localeCompare(other.usage, 'en'))
    .map(({ usage, about, names }) => [`\`${usage}\``, about, names.join(', ')]);
}

/** Returns the page's text with an up-to-date reference. */
export function withReference(page: string): string {
  const [prose = ''] = page.split(MARKER);
  const sections = [
    prose.trimEnd(),
    MARKER,
    '## Commands',
    table(['Command', 'What it does'], commandRows()),
    '## Flags',
    table(['Flag', 'Meaning', 'Commands'], flagRows()),
  ];
  return `${sections.join('\n\n')}\n`;
}
