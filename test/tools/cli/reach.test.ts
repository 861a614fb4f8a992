/** Which front ends a command asks when none was named, and how soon it says that nobody is there. */

import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import { type ClusterChoice, reach } from '../../../src/tools/cli/reach.js';
import { projectFolderOf } from '../../../src/tools/cli/project-folder.js';
import { settle } from './fake-parts.js';
import { FakeSurroundings } from './fake-surroundings.js';

const USUAL = 'ws://127.0.0.1:7100';
const MOVIES = { service: 'movies', data: '/data/movies', frontends: [USUAL] };
const FOOD = { service: 'hungry', data: null, frontends: ['ws://127.0.0.1:7101'] };
const OTHER = { service: 'movies', data: '/data/other', frontends: ['ws://127.0.0.1:7102'] };
const ANY = {};

describe('finding the cluster that a command is for', () => {
  let world: FakeSurroundings;

  beforeEach(() => {
    world = new FakeSurroundings();
  });

  /** The URLs that are connected to, or the error; `meanwhile` is called at each look, every 50 ms. */
  async function found(wanted: ClusterChoice, meanwhile = () => {}, patienceMs?: number) {
    let outcome: readonly string[] | HearsayError | null = null;
    reach(wanted, {}, world, patienceMs).then(
      () => {
        outcome = world.connections.at(-1)?.urls ?? [];
      },
      (error: HearsayError) => {
        outcome = error;
      },
    );
    for (;;) {
      for (let turn = 0; turn < 5; turn++) await settle();
      if (outcome !== null) return outcome as readonly string[] | HearsayError;
      meanwhile();
      world.scheduler.runUntil(world.scheduler.monotonicMs() + 50);
    }
  }

  it('takes the one that runs here, whatever its ports are', async () => {
    world.clusters = [FOOD];
    expect(await found(ANY)).to.deep.equal(FOOD.frontends);
    expect(world.stderr.text).to.equal('');
  });

  it("takes its own project's cluster, and another project's only by its address or data", async () => {
    const other = { ...MOVIES, projects: ['/projects/other'] };
    const own = { ...OTHER, projects: ['/launcher', projectFolderOf('test') ?? expect.fail()] };
    for (const wanted of [ANY, { service: 'movies' }]) {
      world.clusters = [other, own];
      expect(await found(wanted)).to.deep.equal(own.frontends);
      for (const frontends of [other.frontends, []]) {
        world.clusters = [{ ...other, frontends }];
        expect(String(await found(wanted))).to.contain('belongs to the project in /projects/other');
      }
    }
    world.clusters = [other];
    for (const wanted of [{ data: other.data }, { frontends: other.frontends }])
      expect(await found(wanted)).to.deep.equal(other.frontends);
    world.clusters = [{ ...FOOD, projects: other.projects }];
    expect(await found(ANY)).to.deep.equal([USUAL]);
  });

  it('takes the usual address where none is known to run here', async () => {
    expect(await found(ANY)).to.deep.equal([USUAL]);
  });

  it('takes the default address from HEARSAY_FIRST_PORT', async () => {
    world.environment['HEARSAY_FIRST_PORT'] = '7101';
    expect(await found(ANY)).to.deep.equal(FOOD.frontends);
    world.clusters = [MOVIES, FOOD];
    expect(await found(ANY)).to.deep.equal(FOOD.frontends);
  });

  it('rejects a wrong HEARSAY_FIRST_PORT, and ignores an empty one', async () => {
    for (const typed of ['0', '65436', 'ws://h:1']) {
      world.environment['HEARSAY_FIRST_PORT'] = typed;
      expect(String(await found(ANY))).to.contain(
        `HEARSAY_FIRST_PORT must be a whole number from 1 to 65435, not "${typed}"`,
      );
    }
    world.environment['HEARSAY_FIRST_PORT'] = '';
    expect(await found(ANY)).to.deep.equal([USUAL]);
  });

  it('takes what was named, whatever runs here', async () => {
    world.clusters = [FOOD];
    expect(await found({ frontends: ['ws://h:1', 'ws://h:2'] })).to.deep.equal([
      'ws://h:1',
      'ws://h:2',
    ]);
  });

  it('chooses among several by service and by data', async () => {
    world.clusters = [OTHER, MOVIES, FOOD];
    expect(await found({ service: 'hungry' })).to.deep.equal(FOOD.frontends);
    expect(await found({ data: '/data/other' })).to.deep.equal(OTHER.frontends);
  });

  it('asks the one at the usual address where nothing is chosen, and tells a person', async () => {
    world.clusters = [FOOD, MOVIES];
    expect(await found(ANY)).to.deep.equal([USUAL]);
    expect(world.stderr.text, 'for programs nothing is different').to.equal('');
    world.stderr.isTTY = true;
    await found(ANY);
    expect(world.stderr.text).to.match(/hungry at .*7101; movies at .*7100.* using movies/);
  });

  it('guesses nothing where none of several is at the usual address', async () => {
    world.clusters = [FOOD, OTHER];
    const error = await found(ANY);
    expect(error).to.be.instanceOf(HearsayError).and.to.have.property('code', 'INVALID');
    expect(String(error)).to.match(/hungry at .* movies at .* choose one with --service/);
  });

  it('says within a second that nobody listens, and what to do', async () => {
    world.problems.set(USUAL, 'nobody listens there');
    const error = await found(ANY);
    expect(error).to.be.instanceOf(HearsayError).and.to.have.property('code', 'UNAVAILABLE');
    expect(String(error)).to.contain(`${USUAL}: nobody listens there; "hearsay up" starts`);
    expect(world.scheduler.monotonicMs()).to.be.below(1000);
    expect(world.connections).to.deep.equal([]);
    expect(String(await found({ service: 'kv' }))).to.contain(
      '"hearsay up --service kv" starts one',
    );
  });

  it('names what runs here where another address was given', async () => {
    world.clusters = [FOOD];
    world.problems.set('ws://h:1', 'there is no such host');
    expect(String(await found({ frontends: ['ws://h:1'] }))).to.match(
      /no such host; running locally: hungry at .*7101/,
    );
  });

  it('waits as long as it was told to', async () => {
    world.problems.set('ws://h:1', 'nobody listens there');
    const meanwhile = (): void => {
      if (world.scheduler.monotonicMs() > 5000) world.problems.clear();
    };
    expect(await found({ frontends: ['ws://h:1'] }, meanwhile, 8000)).to.deep.equal(['ws://h:1']);
  });

  it('waits for a cluster that is starting, and for a front end that comes back', async () => {
    world.clusters = [{ ...FOOD, frontends: [] }];
    const begun = found(ANY, () => {
      if (world.scheduler.monotonicMs() > 3000) world.clusters = [FOOD];
    });
    expect(await begun).to.deep.equal(FOOD.frontends);
    expect(world.stderr.text).to.equal(
      'the cluster of hungry that was started here does not answer yet …\n',
    );
    const [url = ''] = FOOD.frontends;
    world.problems.set(url, 'nobody listens there');
    const back = found(ANY, () => {
      if (world.scheduler.monotonicMs() > 8000) world.problems.clear();
    });
    expect(await back).to.deep.equal(FOOD.frontends);
  });
});
