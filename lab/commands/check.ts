import { readFile } from 'node:fs/promises';
import { HearsayError } from '../../src/base/errors.js';
import { printable, printableJson } from '../../src/base/text/printable.js';
import { argument } from '../../src/platform/flags/options.js';
import { command, JSON_OUTPUT } from '../../src/tools/cli/command.js';
import { checkHistory } from '../check/check-history.js';
import { parseHistory } from '../check/history-file.js';

export const checkCommand = command({
  about: 'checks a recorded history against the guarantees',
  notes: ['Exit status: 0 if all guarantees held, 1 if not.'],
  options: { file: argument('FILE', 'the file to check').required(), json: JSON_OUTPUT },

  async run({ file, json }, { stdout }) {
    const report = checkHistory(parseHistory(await readText(file)));
    const { violations, notes, figures } = report;
    if (json) stdout.write(`${printableJson(report)}\n`);
    else {
      for (const { promise, words } of violations) {
        stdout.write(`${printable(`${promise}: ${words}`)}\n`);
      }
      for (const note of notes) stdout.write(`note: ${printable(note)}\n`);
      const { operations, sessions, movedSessions, reads, freshReads, finalReads } = figures;
      stdout.write(
        `${operations} requests of ${sessions} sessions, ${movedSessions} of them at several front ` +
          `ends; ${reads} reads checked, ${freshReads} of them fresh and ${finalReads} at the end\n`,
      );
      stdout.write(violations.length === 0 ? 'all promises held\n' : 'a promise was broken\n');
    }
    return violations.length === 0 ? 0 : 1;
  },
});

async function readText(file: string): Promise<string> {
  try {
    return await readFile(file, 'utf8');
  } catch (cause) {
    throw new HearsayError('INVALID', `cannot read the history in ${file}`, { cause });
  }
}
