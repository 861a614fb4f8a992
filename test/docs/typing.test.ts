import { expect } from 'chai';
import { HearsayError } from '../../src/base/errors.js';
import { splitLine } from '../../src/tools/lines/split.js';
import { parseCommand, quoteWord } from '../../src/tools/lines/words.js';
import { readArguments } from '../../src/tools/lines/arguments.js';
import { kv } from '../../src/services/kv/kv.js';
import { tableRows } from './pages.js';

/** The contents of a cell that is code. */
const codeIn = (cell = ''): string => cell.slice(1, -1);

function argumentsIn(line: string): unknown {
  const command = parseCommand(splitLine(line), kv.operations);
  if (command.kind !== 'operation') throw new Error(`${line} is no operation`);
  return readArguments(command.operation, command.pairs, quoteWord);
}

function refusal(line: string): string {
  try {
    return `nothing, but took ${JSON.stringify(argumentsIn(line))}`;
  } catch (error) {
    if (error instanceof HearsayError && error.code === 'INVALID') return error.message;
    throw error;
  }
}

describe('arguments in docs/reference/cli.md', () => {
  const rows = tableRows('docs/reference/cli.md', 'Arguments');

  it('shows what arrives', () => {
    const taken = rows.filter(({ length }) => length === 3);
    expect(taken).to.have.length.above(10);
    for (const [typed, arrives] of taken) {
      const value: unknown = JSON.parse(codeIn(arrives));
      expect(argumentsIn(`set key=a ${codeIn(typed)}`), typed).to.deep.equal({ key: 'a', value });
    }
  });

  it('shows what is answered to what is refused', () => {
    const refused = rows.filter(({ length }) => length === 2);
    expect(refused).to.have.length.above(4);
    for (const [typed, answer] of refused) {
      expect(refusal(`set key=a ${codeIn(typed)}`), typed).to.equal(codeIn(answer));
    }
  });
});
