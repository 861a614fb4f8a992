/** Bugs in the differences between the answers of a watch (rules A23, A29). */

import type * as finding from '../../src/base/json/find-difference.js';
import type * as held from '../../src/client/held-answer.js';
import type * as logged from '../../src/offline/log/logged-values.js';
import type * as differences from '../../src/server/frontend/live/differences.js';
import type { Mutant } from './mutant.js';
import { wrap } from './wrappers.js';

const WORLD = 'test/world/queries/differences.test.ts';
const SIMULATED = { file: 'test/sim/tables-and-watches.test.ts', title: 'sends differences' };

export const DIFFERENCE_MUTANTS: readonly Mutant[] = [
  {
    id: 'difference-lacks-step',
    rule: 'A23',
    about: 'a front end omits the last step of a difference',
    wrappers: [
      wrap<typeof finding>(
        'src/base/json/find-difference.ts',
        { findDifference: (real) => (base, next) => real(base, next)?.slice(0, -1) ?? null },
        'src/server/frontend/live/differences.ts',
      ),
    ],
    test: SIMULATED,
  },
  {
    id: 'difference-from-lost-answer',
    rule: 'A23',
    about: 'a difference starts from the answer that was sent last, whichever the request names',
    wrappers: [
      wrap<typeof differences>('src/server/frontend/live/differences.ts', {
        Differences: (Differences) =>
          class extends Differences {
            readonly #sent = new Map<string, string>();
            readonly #watches = new Map<string, string>();

            override onRequest(
              ...[link, request]: Parameters<differences.Differences['onRequest']>
            ) {
              if (request.watch === undefined) return;
              const watch = `${link} ${request.watch.id}`;
              const base = this.#sent.get(watch) ?? request.watch.base;
              this.#watches.set(`${link} ${request.requestId}`, watch);
              super.onRequest(link, { ...request, watch: { ...request.watch, base } });
            }

            override shorten(...[link, given]: Parameters<differences.Differences['shorten']>) {
              const message = super.shorten(link, given);
              const watch = this.#watches.get(`${link} ${message.requestId}`);
              if (watch !== undefined && message.kind === 'answered')
                this.#sent.set(watch, message.digest ?? '');
              return message;
            }
          },
      }),
    ],
    test: { file: WORLD, title: 'after a lost answer' },
  },
  {
    id: 'program-changes-base',
    rule: 'A23',
    about: 'a program receives the value from which the next difference starts',
    wrappers: [
      wrap<typeof held>('src/client/held-answer.ts', {
        AnswerCopies: (AnswerCopies) =>
          class extends AnswerCopies {
            override readonly of = (value: unknown): unknown => value;
          },
      }),
    ],
    test: { file: WORLD, title: 'the program has changed' },
  },
  {
    id: 'stored-difference-lacks-step',
    rule: 'A29',
    about: 'a store omits the last step of a difference',
    wrappers: [
      wrap<typeof logged>('src/offline/log/logged-values.ts', {
        writtenForm:
          (real) =>
          (...given) => {
            const written = real(...given);
            if ('text' in written) return written;
            return { ...written, difference: written.difference.slice(0, -1) };
          },
      }),
    ],
    test: { file: 'test/offline/differences.test.ts', title: 'are differences' },
  },
];
