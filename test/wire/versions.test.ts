import { expect } from 'chai';
import { fields, since, whole } from '../../src/wire/fields.js';
import { FrameReader, FrameWriter } from '../../src/wire/frame.js';

describe('wire: a field that a later version added', () => {
  const older = fields<{ a: number }>({ a: whole() });
  const newer = fields({ a: whole(), b: since(4, whole()) });

  function sentIn(version: number) {
    const to = new FrameWriter(version);
    const from = new FrameReader(to.pack(newer.encode({ a: 1, b: 2 }, to)), 100);
    from.fields(3);
    from.tables();
    return from;
  }

  it('must come last', () => {
    expect(() => fields({ b: since(4, whole()), a: whole() })).to.throw('must come last');
  });

  it('reaches a peer of that version', () => {
    expect(newer.read(sentIn(4))).to.deep.equal({ a: 1, b: 2 });
  });

  it('is left out for an older peer, which would reject it', () => {
    expect(older.read(sentIn(3))).to.deep.equal({ a: 1 });
    expect(() => older.read(sentIn(4))).to.throw(/a list of 1 fields/);
  });

  it('is absent if it was left out', () => {
    expect(newer.read(sentIn(3))).to.deep.equal({ a: 1 });
  });
});
