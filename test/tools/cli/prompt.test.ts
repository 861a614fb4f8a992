/** Line mode at a terminal without full screen: typed keys in, what stands there out. */

import { expect } from 'chai';
import { runLine } from './command-line.js';
import { settle } from './fake-parts.js';
import { fakeClient, FakeSurroundings } from './fake-surroundings.js';

describe('the prompt', () => {
  let world: FakeSurroundings;
  let shown: string;

  beforeEach(() => {
    world = new FakeSurroundings();
    world.stdin.isTTY = true;
    world.stdout.isTTY = true;
    shown = '';
    world.stdout.on('data', (text: Buffer) => {
      shown += text.toString();
    });
  });

  const open = (line = 'client 7 --no-screen'): Promise<number> => runLine(line, world);

  /** Types keys once something stands there that did not before. */
  async function type(keys: string, after: RegExp): Promise<void> {
    while (!after.test(shown)) await new Promise((resolve) => setTimeout(resolve, 1));
    shown = '';
    // What comes at once was pasted: a tab in that completes nothing.
    for (const key of keys.match(/\u001b\[.|[^]/g) ?? []) {
      world.stdin.write(key);
      await settle();
    }
  }

  it('greets, answers in words, and leaves at exit', async () => {
    const done = open();
    await type(
      'set key=1\r',
      /fake via 127\.0\.0\.1:7100, user 42: 2 operations; help lists them[^]*fake> /,
    );
    await type('get key=1\r', /\nOK\n[^]*fake> /);
    await type('help\r', /\n\{"key":"1"\}\n[^]*fake> /);
    await type('exit\r', /queries\n {2}get key=\nupdates\n {2}set key=\n[^]*fake> /);
    expect(await done).to.equal(0);
  });

  it('completes words, and brings earlier lines back', async () => {
    const sent: unknown[] = [];
    world.client = fakeClient({
      query: async (name, args) => {
        sent.push([name, args]);
        return { value: 5, guarantee: 'fresh', timestamp: {} };
      },
    });
    const done = open();
    await type('g\tk\t7\r', /fake> /);
    await type('\u001b[A\r', /\n5\n[^]*fake> /);
    await type('\u0004', /\n5\n[^]*fake> /);
    expect(await done).to.equal(0);
    expect(sent).to.deep.equal([
      ['get', { key: '7' }],
      ['get', { key: '7' }],
    ]);
  });

  it('leaves at Ctrl-C, also while an answer is awaited', async () => {
    world.client = fakeClient({ query: () => new Promise(() => {}) });
    const done = open();
    await type('get key=1\r', /fake> /);
    await type('\u0003', /key=1/);
    expect(await done).to.equal(0);
  });

  it('writes no sequence to a terminal that knows none', async () => {
    world.environment.TERM = 'dumb';
    const done = open('client 7');
    await type('set key=1\n', /fake> $/);
    await type('exit\n', /^OK\nfake> $/);
    expect(await done).to.equal(0);
  });

  it('is not there where only one side is a terminal', async () => {
    world.stdin.isTTY = false;
    world.stdin.end('set key=1\nleave\nexit\nset key=2\n');
    expect(await open('client 7')).to.equal(0);
    expect(shown).to.match(/^null\nerror INVALID: there is no operation "leave".*\n$/);
  });
});
