/** Bugs in how front ends treat distance and zones (rules A20, A21, A37, B11). */

import type * as routing from '../../src/frontend/routing.js';
import type * as target from '../../src/frontend/queries/target.js';
import type * as zones from '../../src/frontend/zones.js';
import type * as deltas from '../../src/wire/delta-frames.js';
import type { Mutant } from './mutant.js';
import { aroundFrontend, aroundReplica, wrap } from './wrappers.js';

const REGIONS = 'test/world/network/regions.test.ts';
const NEAREST = 'test/frontend/nearest.test.ts';

export const DISTANCE_MUTANTS: readonly Mutant[] = [
  {
    id: 'delta-on-any-base',
    rule: 'A37',
    about: 'a receiver applies a delta although the previous frame of its series was lost',
    wrappers: [
      wrap<typeof deltas>('src/wire/delta-frames.ts', {
        DeltaReader: (DeltaReader) =>
          class extends DeltaReader {
            override read(frame: Uint8Array): Uint8Array | null {
              return super.read(frame) ?? super.read(frame.with(2, (frame[2] ?? 0) - 1));
            }
          },
      }),
    ],
    test: { file: 'test/wire/deltas.test.ts', title: 'never build a wrong frame' },
  },
  {
    id: 'frontend-ignores-distance',
    rule: 'A20',
    about: 'a front end chooses replicas by the session alone',
    wrappers: [
      aroundFrontend(
        (step) => (state, event) => (event.kind === 'round-trip' ? [] : step(state, event)),
      ),
    ],
    test: { file: REGIONS, title: 'in one round trip, when idle' },
  },
  {
    id: 'replica-ignores-distance',
    rule: 'A20',
    about: 'a replica sends a distant peer one gossip message for each round trip',
    wrappers: [
      aroundReplica(
        (step) => (state, event) => (event.kind === 'round-trip' ? [] : step(state, event)),
      ),
    ],
    test: { file: REGIONS, title: 'only to forced updates while all regions write' },
  },
  {
    id: 'distant-answer-accepted',
    rule: 'A20',
    about: 'a fresh read shows a session records that its own site lacks',
    wrappers: [wrap<typeof routing>('src/frontend/routing.ts', { countNearer: () => () => 0 })],
    test: { file: NEAREST, title: 'answers from its own site' },
  },
  {
    id: 'replicas-count-as-zones',
    rule: 'A21',
    about: 'two copies in one zone count as two zones',
    wrappers: [
      wrap<typeof zones>('src/frontend/zones.ts', { zonesOf: () => (_, names) => new Set(names) }),
    ],
    test: { file: REGIONS, title: 'fails a forced update in one zone' },
  },
  {
    id: 'deposed-primary-believed',
    rule: 'B11',
    about:
      'a fresh read trusts the commit number of a primary although a member reports a later view',
    wrappers: [
      wrap<typeof target>('src/frontend/queries/target.ts', {
        mergeOf: (mergeOf) => (reports) => {
          const primary = reports.find(({ committed }) => committed !== undefined);
          return mergeOf(reports.map((report) => ({ ...report, tip: (primary ?? report).tip })));
        },
      }),
    ],
    test: { file: NEAREST, title: 'disregards a deposed primary' },
  },
];
