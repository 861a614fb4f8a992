/** Bugs in transfers over thin links (rule A36). */

import type * as pull from '../../src/replica/gossip/links/pull.js';
import type * as transfers from '../../src/replica/gossip/links/transfers.js';
import type * as guard from '../../src/server/shared/pacing/deflate-guard.js';
import type * as window from '../../src/server/shared/pacing/send-window.js';
import type { Mutant } from './mutant.js';
import { aroundFrontend, wrap } from './wrappers.js';

const file = 'test/world/network/thin-links.test.ts';

export const THIN_LINK_MUTANTS: readonly Mutant[] = [
  {
    id: 'window-ignored',
    rule: 'A36',
    about: 'a sender hands all slices to the network at once, so heartbeats wait behind them',
    wrappers: [
      wrap<typeof window>('src/server/shared/pacing/send-window.ts', {
        SendWindow: (SendWindow) =>
          class extends SendWindow {
            override get room(): number {
              return 1;
            }
          },
      }),
    ],
    test: { file, title: 'keeps a primary whose majority is behind the link' },
  },
  {
    id: 'lost-batch-compressed-again',
    rule: 'A36',
    about: 'each connection compresses the lost batch, so an attacker who cuts them tests guesses',
    wrappers: [
      wrap<typeof guard>('src/server/shared/pacing/deflate-guard.ts', {
        DeflateGuard: (DeflateGuard) =>
          class extends DeflateGuard {
            constructor() {
              super(new Map());
            }
          },
      }),
    ],
    test: { file, title: 'compresses a lost batch only once' },
  },
  {
    id: 'pull-from-all-holders',
    rule: 'A36',
    about: 'a replica pulls the same records from every peer that offers them',
    wrappers: [
      wrap<typeof transfers>('src/replica/gossip/links/transfers.ts', {
        maySupply: () => () => false,
      }),
    ],
    test: { file, title: 'while fresh reads wait for it' },
  },
  {
    id: 'neighbours-pull-ignored',
    rule: 'A36',
    about: 'each replica of a site pulls the backlog across the link',
    wrappers: [
      wrap<typeof pull>('src/replica/gossip/links/pull.ts', { onPulling: () => () => {} }),
    ],
    test: { file, title: 'carries the backlog of a shop once' },
  },
  {
    id: 'frontend-ignores-transfers',
    rule: 'A36',
    about: 'a front end stays silent while an update crosses, so its client sends the update again',
    wrappers: [
      aroundFrontend((step) => (state, event) => (event.kind === 'flow' ? [] : step(state, event))),
    ],
    test: { file, title: 'carries the second copy of an update' },
  },
];
