/** The test of releases passes its first seeds, repeats itself, and finds planted faults. */

import { expect } from 'chai';
import { Build } from '../../lab/sim/releases/edits.js';
import { playReleases, type ReleasesOptions } from '../../lab/sim/releases/play-releases.js';
import { tillService } from '../../lab/sim/releases/till-service.js';

describe('the test of releases', () => {
  for (const edition of [1, 2, 3] as const) {
    for (let seed = 1; seed <= 10; seed++) {
      it(`passes seed ${seed} in edition ${edition}`, async () => {
        const { violations, plan } = await playReleases({
          seed,
          edition,
          forced: seed % 2 === 0,
        });
        expect(violations, plan).to.deep.equal([]);
      });
    }
  }

  it('lets a branch sell again that was upgraded during a cut', async () => {
    expect((await playReleases({ seed: 16, edition: 2, forced: true })).violations).to.deep.equal(
      [],
    );
  });

  it('loses no sale of a branch whose duplicate blocks a unique index', async () => {
    const { violations, outcomes } = await playReleases({
      seed: 19,
      edition: 2,
      forced: true,
      releases: [['unique-index'], ['trim']],
    });
    expect(violations).to.deep.equal([]);
    expect(outcomes).to.include('branches replaced after a new constraint');
  });

  it('accepts the parse of a replica whose build differs from the front end', async () => {
    expect((await playReleases({ seed: 194, edition: 1, forced: true })).violations).to.deep.equal(
      [],
    );
  });

  it('holds the strict rule through second bodies, renames and new columns', async function () {
    this.timeout(300_000);
    for (let seed = 11; seed <= 30; seed++) {
      const { violations, plan } = await playReleases({ seed, edition: 3, forced: seed % 2 === 0 });
      expect(violations, plan).to.deep.equal([]);
    }
  });

  it('finishes a release whose misfit rows only a late member or branch has stored', async () => {
    const drawn = {
      220: [
        ['nested-default', 'forced-price', 'optional-field'],
        ['deposit-column', 'tighter-bound', 'default-field', 'renamed-argument'],
      ],
      408: [
        ['filled-column', 'forced-price', 'optional-field', 'references'],
        ['nested-default', 'drop-column', 'default-field'],
      ],
    } as const;
    for (const seed of [220, 408] as const) {
      const { violations } = await playReleases({
        seed,
        edition: 3,
        forced: true,
        releases: drawn[seed],
      });
      expect(violations).to.deep.equal([]);
    }
  });

  it('splits no replicas if keys are retried while a release changes the ordering', async () => {
    const { violations, outcomes } = await playReleases({ seed: 2, edition: 3, forced: true });
    expect(violations).to.deep.equal([]);
    expect(outcomes).to.include.members([
      'seeds with a call in both logs',
      'seeds with a key at a front end whose ordering a member lacks',
    ]);
  });

  it('replaces a front end whose undone version the members have reused', async () => {
    expect((await playReleases({ seed: 195, edition: 3, forced: true })).violations).to.deep.equal(
      [],
    );
  });

  it('plays a seed alike each time', async () => {
    const play = () => playReleases({ seed: 1, edition: 2, forced: true, trace: true });
    expect(await play()).to.deep.equal(await play());
  });

  async function kindsFound(options: Partial<ReleasesOptions>): Promise<string[]> {
    const releases = [['price'], ['price']] as const;
    const { violations } = await playReleases({ seed: 3, edition: 2, releases, ...options });
    return [...new Set(violations.map((violation) => violation.replace(/:.*/s, '')))];
  }

  it('excuses a changed price only by reports, and never under the strict rule', async () => {
    expect(await kindsFound({})).to.deep.equal([]);
    const unreported = await kindsFound({
      serviceOf: (...build) => ({ ...tillService(...build), codeDigest: undefined }),
    });
    expect(unreported).to.have.members(['SPLIT', 'PAST CHANGED']);
    expect(await kindsFound({ isStrict: true })).to.include.members([
      'SPLIT',
      'PAST CHANGED',
      'WRONG',
    ]);
  });

  for (const [runs, kind] of [
    [0, 'LOST'],
    [2, 'DOUBLED'],
  ] as const) {
    it(`finds an apply that runs ${runs} times`, async () => {
      const service = tillService(new Build(), 2);
      const apply: typeof service.apply = (db, operation, args, context) => {
        // Additions with one stamp count once.
        for (let run = 0; run < runs; run++)
          service.apply(db, operation, args, { ...context, stamp: context.stamp + run });
      };
      expect(
        await kindsFound({ releases: [], serviceOf: () => ({ ...service, apply }) }),
      ).to.deep.equal([kind]);
    });
  }
});
