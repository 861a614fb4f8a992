/** The test of releases passes its first seeds, repeats itself, and finds planted faults. */

import { expect } from 'chai';
import type { Build } from '../../lab/sim/releases/edits.js';
import { playReleases, type ReleasesOptions } from '../../lab/sim/releases/play-releases.js';
import { tillService } from '../../lab/sim/releases/till-service.js';

describe('the test of releases', () => {
  for (let seed = 1; seed <= 10; seed++) {
    it(`passes seed ${seed}`, async () => {
      const { violations, plan } = await playReleases({ seed, forced: seed % 2 === 0 });
      expect(violations, plan).to.deep.equal([]);
    });
  }

  it('holds the strict rule through second bodies, renames and new columns', async function () {
    this.timeout(300_000);
    for (let seed = 11; seed <= 30; seed++) {
      const { violations, plan } = await playReleases({ seed, forced: seed % 2 === 0 });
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
        forced: true,
        releases: drawn[seed],
      });
      expect(violations).to.deep.equal([]);
    }
  });

  it('splits no replicas if keys are retried while a release changes the ordering', async () => {
    const { violations, outcomes } = await playReleases({ seed: 2, forced: true });
    expect(violations).to.deep.equal([]);
    expect(outcomes).to.include.members([
      'seeds with a call in both logs',
      'seeds with a key at a front end whose ordering a member lacks',
    ]);
  });

  it('replaces a front end whose undone version the members have reused', async () => {
    expect((await playReleases({ seed: 195, forced: true })).violations).to.deep.equal([]);
  });

  it("keeps a second body's value in a column that the winning build lacks", async () => {
    for (const seed of [25, 60, 68, 91])
      expect((await playReleases({ seed })).violations).to.deep.equal([]);
  });

  it('plays a seed alike each time', async () => {
    const play = () => playReleases({ seed: 1, forced: true, trace: true });
    expect(await play()).to.deep.equal(await play());
  });

  /** Plays a till whose update `sell` has a planted fault. */
  async function kindsFound(
    releases: NonNullable<ReleasesOptions['releases']>,
    plant: Parameters<typeof tillService>[1],
  ): Promise<string[]> {
    const serviceOf = (build: Build) => tillService(build, plant);
    const { violations } = await playReleases({ seed: 3, releases, serviceOf });
    return [...new Set(violations.map((violation) => violation.replace(/:.*/s, '')))];
  }

  it('finds a changed price in a logged call', async () => {
    const kinds = await kindsFound([['price'], ['price']], (sell) => ({ ...sell, logs: 'call' }));
    expect(kinds).to.include.members(['SPLIT', 'PAST CHANGED', 'WRONG']);
  });

  for (const [runs, kind] of [
    [0, 'LOST'],
    [2, 'DOUBLED'],
  ] as const) {
    it(`finds an apply that runs ${runs} times`, async () => {
      const kinds = await kindsFound([], (sell) => ({
        ...sell,
        apply(...call) {
          for (let run = 0; run < runs; run++) sell.apply(...call);
        },
      }));
      expect(kinds).to.deep.equal([kind]);
    });
  }
});
