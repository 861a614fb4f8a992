/** The commands that change the members, with a client that exists only in the test. */

import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import type { MemberStatus } from '../../../src/client/api.js';
import { runLine } from './command-line.js';
import { fakeClient, FakeSurroundings } from './fake-surroundings.js';

describe('commands that change the members', () => {
  let world: FakeSurroundings;

  beforeEach(() => {
    world = new FakeSurroundings();
  });

  const run = (line: string): Promise<number> => runLine(line, world);

  it('hearsay rebuild names the replica and its donor', async () => {
    expect(await run('rebuild rm-3 --from rm-1')).to.equal(0);
    expect(world.stdout.text).to.equal('rm-3 was rebuilt from rm-1\n');
  });

  describe('hearsay retire', () => {
    it('says what came of it', async () => {
      expect(await run('retire rm-3')).to.equal(0);
      expect(world.stdout.text).to.equal('rm-3 is retired\n');
      expect(await run('retire rm-3 --json')).to.equal(0);
      expect(JSON.parse(world.stdout.text)).to.deep.equal({
        epoch: 2,
        message: 'rm-3 is retired',
      });
    });

    describe('before the last copies go', () => {
      const member = (name: string, value: 'ACTIVE' | 'UNREACHABLE' = 'ACTIVE') =>
        ({ name, status: { value, source: 'auto' } }) as MemberStatus;
      let retired: string[];

      function clusterOf(...members: readonly MemberStatus[]): void {
        retired = [];
        world.client = fakeClient({
          status: async () => ({ clusterId: 'c', epoch: 1, view: null, members, frontends: [] }),
          retire: async (name) => {
            retired.push(name);
            return { epoch: 2, message: 'done' };
          },
        });
      }

      it('warns, and does it for a script', async () => {
        clusterOf(member('rm-1'), member('rm-2'), member('rm-3', 'UNREACHABLE'));
        expect(await run('retire rm-2')).to.equal(0);
        expect(world.stderr.text).to.match(/^without rm-2 only rm-1 holds the data/);
        expect(await run('retire rm-1 --json')).to.equal(0);
        expect(world.stderr.text).to.match(/^without rm-1 only rm-2 holds the data/);
        expect(retired).to.deep.equal(['rm-2', 'rm-1']);
      });

      it('says nothing where others have copies', async () => {
        clusterOf(member('rm-1'), member('rm-2'), member('rm-3'));
        await run('retire rm-2');
        expect(world.stderr.text).to.equal('');
      });

      for (const [answer, status] of [
        ['yes', 0],
        ['no', 1],
        ['', 1],
      ] as const) {
        it(`asks a person, who says ${JSON.stringify(answer)}`, async () => {
          clusterOf(member('rm-1'), member('rm-2'));
          world.stdin.isTTY = true;
          world.stderr.isTTY = true;
          world.stdin.write(`${answer}\n`);
          expect(await run('retire rm-2')).to.equal(status);
          expect(world.stderr.text).to.include('Retire it anyway?');
          expect(retired).to.deep.equal(status === 0 ? ['rm-2'] : []);
        });
      }
    });

    it('uses force only where that is said', async () => {
      const asked: unknown[] = [];
      world.client = fakeClient({
        retire: async (...words) => {
          asked.push(words);
          return { epoch: 2, message: '' };
        },
      });
      await run('retire rm-3');
      await run('retire rm-3 --force');
      expect(asked).to.deep.equal([
        ['rm-3', { force: false }],
        ['rm-3', { force: true }],
      ]);
    });

    for (const [code, status] of [
      ['INVALID', 2],
      ['TIMEOUT', 3],
    ] as const) {
      it(`ends with status ${status} when the answer is ${code}`, async () => {
        const retire = () => Promise.reject(new HearsayError(code, 'said so'));
        world.client = fakeClient({ retire });
        expect(await run('retire rm-3')).to.equal(status);
        expect(world.stderr.text).to.equal(`error ${code}: said so\n`);
        expect(await run('retire rm-3 --json')).to.equal(status);
        expect(JSON.parse(world.stdout.text)).to.have.nested.property('error.code', code);
      });
    }
  });

  describe('hearsay recover', () => {
    const words = 'recover --force --survivors rm-10,rm-9 --lost rm-3,rm-2,rm-1';

    it('says what is lost once it is done, and nothing where it is refused', async () => {
      expect(await run(words)).to.equal(0);
      expect(world.stderr.text).to.match(
        /^recovery \w{20}: rm-9, rm-10 go on without rm-1, rm-2, rm-3; updates that only the lost replicas held are gone\n$/,
      );
      await run('recover --force --survivors rm-3 --lost rm-1,rm-2');
      expect(world.stderr.text).to.include(': rm-3 goes on without');
      const recover = () => Promise.reject(new HearsayError('INVALID', 'said so'));
      world.client = fakeClient({ recover });
      expect(await run(words)).to.equal(2);
      expect(world.stderr.text).to.equal('error INVALID: said so\n');
    });

    it('says how it is ended while it is under way, in words that do so', async () => {
      const recover = () => new Promise<never>(() => {});
      world.client = fakeClient({ recover });
      void run(words);
      await new Promise((resolve) => setImmediate(resolve));
      expect(world.stderr.text).to.equal('');
      world.scheduler.runNext();
      const [, plan, hint = ''] =
        /^recovery (\w{20}) is under way; to end it: hearsay (.*)\n$/.exec(world.stderr.text) ?? [];
      const asked: unknown[] = [];
      world.client = fakeClient({
        recover: async (wanted) => {
          asked.push(wanted);
          return { epoch: 2, message: 'ended' };
        },
      });
      expect(await run(hint)).to.equal(0);
      expect(asked).to.deep.equal([{ plan, survivors: [], lost: [], abort: true }]);
      expect([world.stdout.text, world.stderr.text]).to.deep.equal(['ended\n', '']);
    });
  });
});
