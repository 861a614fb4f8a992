import { expect } from 'chai';
import { HearsayError } from '../../src/base/errors.js';
import { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';
import { decodeFrame, encodeFrames } from '../../src/wire/codec.js';
import { OLDEST_PROTOCOL } from '../../src/wire/versions.js';
import { bodyDigest } from '../../src/wire/digest.js';
import { MESSAGES, type MessageKind } from '../../src/wire/messages.js';
import { FrameReader } from '../../src/wire/frame.js';
import { pack } from '../../src/wire/msgpack.js';
import { unpackStrictly } from '../../src/wire/unpack.js';
import { DIGESTED, EXCHANGE } from './exchange.js';
import { blocks, read } from './pages.js';
import { DOCUMENTED, PAGE, SERVER_PAGE } from './wire-schemas.js';
import { samplesOf } from './wire-types.js';

/** The first valid sample of each type. */
const usualValues = (types: readonly string[]): unknown[] =>
  types.map((type) => samplesOf(type).good[0]);

function readFields(kind: MessageKind, raw: readonly unknown[]): Record<string, unknown> {
  const from = new FrameReader(pack([['rm-1.x7~3f', 'rm-2.x7~3f'], [[]], raw]), 1e6);
  from.fields(3);
  from.tables();
  const { kind: _, ...fields } = MESSAGES[kind].codec(kind).read(from) as Record<string, unknown>;
  return fields;
}

function isAccepted(kind: MessageKind, raw: readonly unknown[]): boolean {
  try {
    readFields(kind, raw);
    return true;
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    // An index of the right type may still point beyond this frame's tables.
    return /there is no (origin|timestamp) /.test(error.message);
  }
}

/** Translates `client → front end → replica` or `replica → replica, front end`. */
function directionsOf(route: string): string[] {
  const roles = route
    .replaceAll('front end', 'frontend')
    .replace(/primary|backup/g, 'replica')
    .split(' → ');
  return roles
    .slice(1)
    .flatMap((receivers, at) => receivers.split(', ').map((to) => `${roles[at]} > ${to}`));
}

/** The bytes of a block of the page: hexadecimal, comments from `--` on. */
function bytesOf(block: string): Uint8Array {
  const digits = block.replace(/--.*$/gm, '').replace(/\s/g, '');
  expect(digits).to.match(/^(?:[0-9a-f]{2})+$/);
  return Uint8Array.from(Buffer.from(digits, 'hex'));
}

describe('docs/internals/protocol.md', () => {
  it('has the directions and the first version of every message', () => {
    for (const { kind, route, since } of DOCUMENTED) {
      expect(MESSAGES[kind].directions, kind).to.have.members(directionsOf(route));
      expect(MESSAGES[kind].since, kind).to.equal(since);
    }
  });

  it('has every message under its number, and no other', () => {
    const real = Object.entries(MESSAGES).map(([kind, { number }]) => ({ number, kind }));
    real.sort((one, other) => one.number - other.number);
    expect(DOCUMENTED.map(({ number, kind }) => ({ number, kind }))).to.deep.equal(real);
  });

  it('has the fields of every message in their order', () => {
    for (const { kind, fields } of DOCUMENTED) {
      if (kind === 'hello') continue;
      const types = fields.map(([, type]) => type);
      const message = readFields(kind, usualValues(types));
      expect(
        fields.map(([name]) => name),
        kind,
      ).to.deep.equal(Object.keys(message));
      for (const [name, type] of fields) {
        const isTimestamp = message[name] instanceof VectorTimestamp;
        expect(type.startsWith('timestamp'), `${kind}.${name} is a timestamp`).to.equal(
          isTimestamp,
        );
      }
    }
  });

  it('has the types that the code takes: the same values are taken and refused', () => {
    for (const { kind, fields } of DOCUMENTED) {
      if (kind === 'hello') continue;
      const usual = usualValues(fields.map(([, type]) => type));
      expect(isAccepted(kind, [...usual, null]), kind).to.equal(false);
      for (const [index, [name, type]] of fields.entries()) {
        const { good, bad } = samplesOf(type);
        for (const [values, isTaken] of [
          [good, true],
          [bad, false],
        ] as const) {
          for (const value of values) {
            const shown = JSON.stringify(value)?.slice(0, 60);
            expect(
              isAccepted(kind, usual.with(index, value)),
              `${kind}.${name}: ${type} ${shown}`,
            ).to.equal(isTaken);
          }
        }
      }
    }
  });

  it('has an exchange whose bytes are those messages', () => {
    const titles = Object.keys(EXCHANGE);
    const examples = blocks(PAGE, 'hex').slice(0, titles.length).map(bytesOf);
    for (const [index, title] of titles.entries()) {
      const messages = EXCHANGE[title] ?? [];
      const bytes = examples[index] ?? new Uint8Array();
      expect(decodeFrame(bytes), title).to.deep.equal(messages);
      expect(encodeFrames(messages, OLDEST_PROTOCOL), title).to.deep.equal([bytes]);
    }
  });

  it('works a digest out that the code computes as well', () => {
    const { operation, args, user, stamp, session } = DIGESTED;
    const digest = bodyDigest(operation, args, user, stamp, session);
    expect(read(SERVER_PAGE)).to.include(`and the digest is \`${digest}\``);
    const bytes = bytesOf(blocks(SERVER_PAGE, 'hex').at(-1) ?? '');
    expect(unpackStrictly(bytes, bytes.length)).to.deep.equal([
      operation,
      args,
      user,
      [stamp.physicalMs, stamp.logical, session],
    ]);
  });

  it('is right that 64-bit integers are read where ours writes float64', () => {
    const [, , messages] = unpackStrictly(
      Uint8Array.of(0x93, 0x90, 0x90, 0xcf, 0, 0, 1, 0x8b, 0xcf, 0xe5, 0x68, 0),
      12,
    ) as unknown[];
    expect(messages).to.equal(1_700_000_000_000);
    expect(() => unpackStrictly(Uint8Array.of(0xd4, 0, 0), 3)).to.throw(HearsayError);
  });
});
