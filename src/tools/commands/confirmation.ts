/** Lets a person stop a command that may lose or double updates. */

import { createInterface } from 'node:readline';
import type { Surroundings } from '../cli/surroundings.js';

/** Asks for confirmation on a terminal. A script is not asked. */
export async function isConfirmed(
  question: string,
  { stdin, stderr }: Surroundings,
): Promise<boolean> {
  if (stdin.isTTY !== true || stderr.isTTY !== true) return true;
  const reader = createInterface({ input: stdin, output: stderr, terminal: false });
  const answer = await new Promise<string>((resolve) => {
    reader.question(`${question} (yes or no) `, resolve);
    reader.once('close', () => resolve(''));
  });
  reader.close();
  return /^\s*y(?:es)?\s*$/i.test(answer);
}
