import type { Commands } from '../../src/tools/cli/command.js';

/** The commands of `hearsay` that need the laboratory. */
export const LAB_COMMANDS: Commands = {
  sim: async () => (await import('./sim.js')).simCommand,
  check: async () => (await import('./check.js')).checkCommand,
  grade: async () => (await import('./grade.js')).gradeCommand,
};
