import { expect } from 'chai';
import * as fc from 'fast-check';
import { splitLine } from '../../../src/tools/lines/split.js';
import { submit } from '../../../src/tools/terminal/form.js';
import { parseCommand, quoteWord } from '../../../src/tools/lines/words.js';
import { readLines } from '../../../src/tools/cli/read-lines.js';
import { readArguments } from '../../../src/tools/lines/arguments.js';
import { readJson } from '../../../src/platform/runtime/read-json.js';
import { kv } from '../../../src/services/kv/kv.js';
import { json } from '../../wire/field-arbitraries.js';
import { startState } from '../terminal/support.js';

/** All JSON but whole numbers that may have been rounded, which are refused. */
const value = json.filter((each) => readJson(JSON.stringify(each)).kind === 'value');

const operation = kv.operations.find(({ name }) => name === 'set');
if (operation === undefined) throw new Error('kv has no set');
const set = operation;

function argumentsOf(words: Parameters<typeof parseCommand>[0]): unknown {
  const command = parseCommand(words, kv.operations);
  return command.kind === 'operation'
    ? readArguments(command.operation, command.pairs, quoteWord)
    : command.kind;
}

/** What a line that is piped in comes to. */
async function typed(line: string): Promise<unknown> {
  async function* input(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(`${line}\n`);
  }
  for await (const read of readLines(input())) {
    if (typeof read !== 'string') throw read;
    return argumentsOf(splitLine(read));
  }
  throw new Error('there was no line');
}

/** What the form asks for when its fields hold these texts. */
function filledIn(...texts: readonly string[]): unknown {
  const fields = texts.map((text) => ({ before: text, after: '' }));
  const draft = { fields, active: 0, note: null, confirmsEmpty: true };
  const state = { ...startState(), drafts: new Map([[set.name, draft]]) };
  const [request] = submit(state, set).requests;
  return request?.kind === 'call' ? request.call.args : request;
}

/** As its place is in a line: only there text needs quotes, and JSON in brackets none. */
const inLine = (text: string): string => (/^[[{]/.test(text) ? text : quoteWord(text));

describe('any JSON value', () => {
  it('arrives from a line, a command line and a form as what it is', async () => {
    await fc.assert(
      fc.property(value, async (each) => {
        const text = JSON.stringify(each);
        const wanted = { key: 'k', value: JSON.parse(text) as unknown };
        expect(await typed(`set key=k value=${inLine(text)}`)).to.deep.equal(wanted);
        const comma = /^[\w-]/.test(text) ? '' : ',';
        expect(await typed(`set value = ${inLine(text)}${comma} key=k`)).to.deep.equal(wanted);
        expect(await typed(`set ${quoteWord(`value=${text}`)} key=k`)).to.deep.equal(wanted);
        expect(argumentsOf(['set', 'key=k', `value=${text}`])).to.deep.equal(wanted);
        expect(filledIn('k', text)).to.deep.equal(wanted);
      }),
    );
  });

  it('is as good with blanks in it', async () => {
    await fc.assert(
      fc.property(value, fc.constantFrom(1, ' ', '\t'), async (each, indent) => {
        const text = JSON.stringify(each, null, indent).replaceAll('\n', ' ');
        const wanted = { key: 'k', value: each };
        expect(await typed(`set value=${inLine(text)} key=k`)).to.deep.equal(wanted);
      }),
    );
  });
});

describe('any text', () => {
  it('arrives in quotes as what it is, where text is wanted', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), async (text) => {
        const line = `get key=${quoteWord(text)}`;
        fc.pre(!/[\0\r\n]/.test(text));
        expect(await typed(line)).to.deep.equal({ key: text });
        expect(argumentsOf(['get', `key=${text}`])).to.deep.equal({ key: text });
      }),
    );
  });
});
