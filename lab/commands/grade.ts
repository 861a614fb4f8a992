import { printable } from '../../src/base/text/printable.js';
import { argument, flag } from '../../src/platform/flags/options.js';
import { seed, wholeNumber } from '../../src/platform/flags/values.js';
import { command } from '../../src/tools/cli/command.js';

export const gradeCommand = command({
  about: "runs a student's replica under faults and checks the guarantees",
  notes: [
    'Begin with a copy of examples/own-replica.ts. The file runs with your rights, like any program.',
    'Exit status: 0 if all guarantees held, 1 if not.',
  ],
  options: {
    file: argument('FILE', 'the TypeScript file with the four functions').required(),
    from: flag('--seed N', 'the first seed; a seed determines one run', seed).default(1),
    seeds: flag('--seeds COUNT', 'number of runs', wholeNumber(1, 1_000_000)).default(1000),
  },

  async run({ file, from, seeds }, { stdout }) {
    const { loadFunctions } = await import('../exercise/student-file.js');
    const { grade, reportOf } = await import('../exercise/grade.js');
    const finding = grade(await loadFunctions(file), from, seeds);
    const runs = seeds === 1 ? '1 run' : `${seeds} runs`;
    const lines =
      finding === null ? [`${file} keeps all guarantees in ${runs}.`] : reportOf(file, finding);
    for (const line of lines) stdout.write(`${printable(line)}\n`);
    return finding === null ? 0 : 1;
  },
});
