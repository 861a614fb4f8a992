/** Bugs in the rows that devices hold (rules A40 to A47, N12). */

import type { ScopeRows } from '../../src/base/rows/rows-query.js';
import type * as written from '../../src/base/rows/written-rows.js';
import type * as begun from '../../src/device/begun-scopes.js';
import type * as bases from '../../src/device/prediction/bases.js';
import type * as basis from '../../src/device/basis.js';
import type * as tries from '../../src/device/storage/compressed-tries.js';
import type * as held from '../../src/device/held-access.js';
import type * as lenders from '../../src/device/storage/lenders.js';
import type * as prediction from '../../src/device/prediction/prediction.js';
import type * as refusals from '../../src/device/refusals.js';
import type * as rowGaps from '../../src/device/row-gaps.js';
import type * as log from '../../src/device/storage/row-log.js';
import type * as eviction from '../../src/device/storage/eviction.js';
import type * as slots from '../../src/device/compat/rows/row-slots.js';
import type * as storage from '../../src/device/storage/row-storage.js';
import type * as writer from '../../src/device/row-writer.js';
import type * as unknownGroup from '../../src/device/unknown-group.js';
import type * as permissions from '../../src/engine/contract/permissions.js';
import type * as untimed from '../../src/device/compat/untimed-updates.js';
import type * as layout from '../../src/engine/merged/sent-layout.js';
import type * as movedNames from '../../src/engine/merged/name-history.js';
import type * as scope from '../../src/engine/merged/scope.js';
import type * as footprint from '../../src/engine/sqlite/ranges/footprint.js';
import type * as routes from '../../src/engine/merged/selection/routes.js';
import type * as steps from '../../src/engine/merged/selection/steps.js';
import type * as purge from '../../src/device/storage/purge.js';
import type * as pages from '../../src/engine/scopes/page-cache.js';
import type * as request from '../../src/engine/scopes/rows-request.js';
import type * as index from '../../src/engine/scopes/scope-index.js';
import type * as server from '../../src/engine/scopes/scope-server.js';
import type * as stored from '../../src/offline/compat/row-files.js';
import type { DirectedTest, Mutant } from './mutant.js';
import { override, wrap } from './wrappers.js';

const inFile = (name: string, title: string): DirectedTest => ({
  file: `test/device/${name}.test.ts`,
  title,
});

const SIMULATED = { file: 'test/sim/rows.test.ts', title: "answers as the service's query would" };

const SHOPS = { file: 'test/sim/shops.test.ts', title: 'write only to the rows' };

const SHARING = { file: 'test/sim/sharing.test.ts', title: 'reach exactly the devices' };

export const DEVICE_MUTANTS: readonly Mutant[] = [
  {
    id: 'lost-download-compressed-again',
    rule: 'A41',
    about: 'each reload gets compressed rows, so an attacker who cuts connections tests guesses',
    wrappers: [
      wrap<typeof tries>('src/device/storage/compressed-tries.ts', {
        CompressedTries: (Real) =>
          override(Real, { run: (download) => download(Promise.resolve(true)) }),
      }),
    ],
    test: inFile('compression', 'pauses for a day once three tabs'),
  },
  {
    id: 'children-stay-without-parent',
    rule: 'A46',
    about: 'the rows that depend on a departing row stay in the scope',
    wrappers: [
      wrap<typeof index>('src/engine/scopes/scope-index.ts', {
        ScopeIndex: (Real) => override(Real, { noteDepartures: () => true }),
      }),
    ],
    test: SHARING,
  },
  {
    id: 'write-skips-former-scope',
    rule: 'A46',
    about: 'a write reaches only the scopes that hold its row afterwards',
    wrappers: [
      wrap<typeof routes>('src/engine/merged/selection/routes.ts', {
        RouteFinder: (Real) =>
          class extends Real {
            override routesOf(...[all, rows]: Parameters<routes.RouteFinder['routesOf']>) {
              return super.routesOf(all, rows.slice(-1));
            }
          },
      }),
    ],
    test: SHARING,
  },
  {
    id: 'scope-ignores-arguments',
    rule: 'A40',
    about: 'a replica sends the rows of all users, as if no column had to equal an argument',
    wrappers: [
      wrap<typeof steps>(
        'src/engine/merged/selection/steps.ts',
        { equalTermsOf: (termsOf) => (step) => termsOf(step).map((term) => `(${term} OR 1)`) },
        'src/engine/scopes/row-statements.ts',
      ),
    ],
    test: SHARING,
  },
  {
    id: 'departed-rows-stay-stored',
    rule: 'A42',
    about: 'the rows that have left a scope stay in the storage',
    wrappers: [
      wrap<typeof purge>('src/device/storage/purge.ts', {
        Purge: (Real) => override(Real, { isNeeded: () => false }),
      }),
    ],
    test: SHARING,
  },
  {
    id: 'scope-without-rule',
    rule: 'A40',
    about: 'a replica serves a scope without asking the service',
    wrappers: [
      wrap<typeof server>('src/engine/scopes/scope-server.ts', {
        ScopeServer: (Real) =>
          class extends Real {
            constructor(...[scopes, db]: ConstructorParameters<typeof Real>) {
              super({ ...scopes, admit: () => {} }, db);
            }
          },
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'scope-by-rule-alone',
    rule: 'A40',
    about: 'a replica serves a scope to every caller whom the rule does not refuse',
    wrappers: [
      wrap<typeof permissions>('src/engine/contract/permissions.ts', {
        expectAllowed: () => () => {},
      }),
    ],
    test: inFile('rights', 'gives no rows to a caller'),
  },
  {
    id: 'prefix-of-any-type',
    rule: 'A40',
    about: 'the rule judges a number, and SQLite selects the rows of its text',
    wrappers: [
      wrap<typeof scope>('src/engine/merged/scope.ts', {
        Scope: (Real) => override(Real, { prefixOf: (values) => values as string[] }),
      }),
    ],
    test: inFile('catch-up', 'judges the exact prefix'),
  },
  {
    id: 'index-misses-remove-all',
    rule: 'A41',
    about: 'the index of a scope keeps the rows that `removeAll` has deleted',
    wrappers: [
      wrap<typeof index>('src/engine/scopes/scope-index.ts', {
        ScopeIndex: (Real) =>
          class extends Real {
            override onWrite(key: readonly (string | number)[], isWholeKey: boolean): void {
              if (isWholeKey) super.onWrite(key, true);
            }
          },
      }),
    ],
    test: inFile('catch-up', 'ends with the rows of a replica'),
  },
  {
    id: 'scans-ignore-turns',
    rule: 'A46',
    about: 'each request reads a whole slice, so many reconnecting devices delay updates',
    wrappers: [
      wrap<typeof server>('src/engine/scopes/scope-server.ts', {
        ScopeServer: (Real) => override(Real, { onTurnEnded: () => {} }),
      }),
    ],
    test: inFile('open-scopes', 'share a bounded slice of each turn'),
  },
  {
    id: 'pages-stay-in-memory',
    rule: 'A46',
    about: 'a replica keeps the ids of all open scopes in memory',
    wrappers: [
      wrap<typeof pages>('src/engine/scopes/page-cache.ts', {
        PageCache: (Real) => override(Real, { trim: () => {} }),
      }),
    ],
    test: inFile('open-scopes', 'read one row for an edit'),
  },
  {
    id: 'download-starts-over',
    rule: 'A42',
    about: 'a tab ignores the pages of an interrupted download',
    wrappers: [
      wrap<typeof log>('src/device/storage/row-log.ts', {
        RowLog: (Real) => override(Real, { longestPath: () => [] }),
      }),
    ],
    test: inFile('stored-rows', 'continue after a crash'),
  },
  {
    id: 'use-of-rows-unnoted',
    rule: 'A42',
    about: 'a tab evicts the rows that another tab has subscribed to',
    wrappers: [
      wrap<typeof eviction>('src/device/storage/eviction.ts', {
        Eviction: (Real) => override(Real, { keep: () => () => {} }),
      }),
    ],
    test: inFile('storage-limits', 'evict the scope that was unused for longest'),
  },
  {
    id: 'released-rows-outlast-right',
    rule: 'A42',
    about: 'the rows that release 0.3.0 has stored stay after a refusal',
    wrappers: [
      wrap<typeof slots>('src/device/compat/rows/row-slots.ts', {
        RowSlots: (Real) => override(Real, { drop: async () => {} }),
      }),
    ],
    test: inFile('storage-limits', 'delete the logs of release 0.3.0'),
  },
  {
    id: 'rows-outlast-right',
    rule: 'A42',
    about: 'the stored rows of a refused scope stay on the device',
    wrappers: [
      wrap<typeof storage>('src/device/storage/row-storage.ts', {
        RowStorage: (Real) => override(Real, { drop: async () => true }),
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'rows-outlast-logout',
    rule: 'A42',
    about: 'a page without rows leaves the stored rows at a logout',
    wrappers: [
      wrap<typeof stored>('src/offline/compat/row-files.ts', { clearRows: () => async () => {} }),
    ],
    test: inFile('stored-rows', 'leave the device at a logout'),
  },
  {
    id: 'included-update-predicted',
    rule: 'A43',
    about: 'a device predicts a pending update that its rows already include',
    wrappers: [
      wrap<typeof basis>('src/device/basis.ts', {
        Basis: (Real) =>
          class extends Real {
            constructor(...[answer, ...rest]: ConstructorParameters<typeof Real>) {
              super({ ...answer, ahead: [] }, ...rest);
            }
          },
      }),
    ],
    test: inFile('local-queries', 'show each update once'),
  },
  {
    id: 'done-update-not-predicted',
    rule: 'A43',
    about: 'an acknowledged update is not predicted until the rows include it',
    wrappers: [
      wrap<typeof basis>('src/device/basis.ts', {
        Basis: (Real) => override(Real, { follow: () => true }),
      }),
    ],
    test: inFile('local-queries', 'show each update once'),
  },
  {
    id: 'predicted-ensure-replaces-row',
    rule: 'A43',
    about: 'a predicted `ensure` replaces an existing row',
    wrappers: [
      wrap<typeof prediction>('src/device/prediction/prediction.ts', {
        runWrite: (run) => (db, of, write) =>
          run(db, of, write.method === 'ensure' ? { ...write, method: 'put' } : write),
      }),
    ],
    test: inFile('catch-up', 'predicts `ensure` only for a missing row'),
  },
  {
    id: 'local-query-unchecked',
    rule: 'A43',
    about: 'a local query answers from an empty table that none of its scopes lists',
    wrappers: [
      wrap<typeof footprint>(
        'src/engine/sqlite/ranges/footprint.ts',
        {
          footprintOf:
            (footprintOf) =>
            (...given) => {
              const real = footprintOf(...given);
              return { ...real, reads: [] };
            },
        },
        'src/engine/for-devices.ts',
      ),
    ],
    test: inFile('groups', 'fails a local query that reads outside'),
  },
  {
    id: 'ids-include-defaults',
    rule: 'A44',
    about: 'a row names its defaults too, so a new column changes every id',
    wrappers: [
      wrap<typeof layout>('src/engine/merged/sent-layout.ts', {
        valueNamer:
          (namer) =>
          ({ key, columns }, selected) => {
            const required = Object.entries(columns).map(
              ([name, [type]]) => [name, [type, NaN]] as const,
            );
            return namer({ key, columns: Object.fromEntries(required) }, selected);
          },
      }),
    ],
    test: inFile('releases', 'serve a new page that comes before its cluster, from steps'),
  },
  {
    id: 'old-page-drops-new-values',
    rule: 'A44',
    about: 'a page keeps the id of a row, but not the value of a column that the page lacks',
    wrappers: [
      wrap<typeof writer>('src/device/row-writer.ts', {
        RowWriter: (Real) =>
          class extends Real {
            override put(
              ...[at, key, [id, table, keys, values]]: Parameters<writer.RowWriter['put']>
            ): void {
              const { note: _, ...known } = values;
              super.put(at, key, [id, table, keys, known]);
            }
          },
      }),
    ],
    test: inFile('releases', 'only the old page has fetched, in steps'),
  },
  {
    id: 'renamed-column-has-default',
    rule: 'A44',
    about: 'a local query takes a renamed column for a new one',
    wrappers: [wrap<typeof rowGaps>('src/device/row-gaps.ts', { gapsIn: () => () => [] })],
    test: inFile('releases', 'never stand in for a renamed column'),
  },
  {
    id: 'reused-name-unnoticed',
    rule: 'A44',
    about: 'a page ignores which names the migrations have moved',
    wrappers: [
      wrap<typeof movedNames>('src/engine/merged/name-history.ts', {
        NameHistory: (Real) =>
          class extends Real {
            override toSent(): ReturnType<movedNames.NameHistory['toSent']> {
              return { ...super.toSent(), moved: {}, steps: [] };
            }
          },
      }),
    ],
    test: inFile('releases', 'show removals and pending updates in a renamed table'),
  },
  {
    id: 'old-page-drops-new-scope',
    rule: 'A44',
    about: 'a page deletes the stored rows of a scope that only the next build has',
    wrappers: [
      wrap<typeof unknownGroup>('src/device/unknown-group.ts', {
        visitUnknownGroup: (visit) => (device, name) => {
          void device.storage.drop([name]);
          return visit(device, name);
        },
      }),
    ],
    test: inFile('groups', 'stays stored beside a page that lacks its scopes'),
  },
  {
    id: 'group-judged-by-first-scope',
    rule: 'A45',
    about: 'a replica serves a group if the caller may hold its first scope',
    wrappers: [
      wrap<typeof request>('src/engine/scopes/rows-request.ts', {
        answerRequest: (answer) => (args, source) => {
          let judged = 0;
          return answer(args, {
            ...source,
            admit: (...part) => void (judged++ || source.admit(...part)),
          });
        },
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'group-of-several-states',
    rule: 'A45',
    about: 'the first scope of a group lags one answer behind the others',
    wrappers: [
      wrap<typeof request>('src/engine/scopes/rows-request.ts', {
        answerRequest(answer) {
          let earlier: ScopeRows | undefined;
          return (args, source) => {
            const real = answer(args, source);
            if (real.kind !== 'group') return real;
            const [first, ...others] = real.scopes as [ScopeRows, ...ScopeRows[]];
            const lagging = earlier ?? first;
            earlier = first;
            return { ...real, scopes: [lagging, ...others] };
          };
        },
      }),
    ],
    test: SIMULATED,
  },
  {
    id: 'refused-scope-stays-in-groups',
    rule: 'A45',
    about: 'a refusal deletes only the group that has asked',
    wrappers: [
      wrap<typeof refusals>('src/device/refusals.ts', { forgetParts: () => async () => true }),
    ],
    test: inFile('groups', 'deletes a refused scope from every stored group'),
  },
  {
    id: 'join-assumes-held-prefix',
    rule: 'N12',
    about: 'the join of a predicted update may reach any prefix that the joined row names',
    wrappers: [
      wrap<typeof held>('src/device/held-access.ts', {
        isHeld: (isHeld) => (group, access, params) =>
          access.key[0]?.some(({ origin }) => origin.kind === 'column') === true ||
          isHeld(group, access, params),
      }),
    ],
    test: inFile('selected-rows', 'predict a forced update only'),
  },
  {
    id: 'groups-lend-nothing',
    rule: 'A45',
    about: 'a new group ignores the stored rows of its scopes',
    wrappers: [
      wrap<typeof lenders>('src/device/storage/lenders.ts', {
        Lenders: (Real) => override(Real, { async *changes() {} }),
      }),
    ],
    test: inFile('groups', 'takes its rows from other stored groups'),
  },
  {
    id: 'lost-key-unnoticed',
    rule: 'A47',
    about: 'a store sends the removal of a row that has got another key',
    wrappers: [
      wrap<typeof untimed>('src/device/compat/untimed-updates.ts', {
        usesLostKey: () => () => false,
      }),
    ],
    test: inFile('fixed-inputs', 'write time as key: drop/date/done'),
  },
  {
    id: 'edit-without-bases',
    rule: 'N12',
    about: 'a device notes no basis of a call, as release 0.7.0',
    wrappers: [
      wrap<typeof bases>('src/device/prediction/bases.ts', { basesOfCall: () => () => [] }),
    ],
    test: SHOPS,
  },
  {
    id: 'basis-with-any-key',
    rule: 'N12',
    about: 'a basis counts as met whatever key it has got',
    wrappers: [
      wrap<typeof written>('src/base/rows/written-rows.ts', { writeOfRow: () => () => 'created' }),
    ],
    test: SHOPS,
  },
  {
    id: 'scope-without-basis',
    rule: 'N12',
    about: 'the updates of a new scope do not rest on the update that creates it',
    wrappers: [
      wrap<typeof begun>('src/device/begun-scopes.ts', {
        BegunScopes: (Real) => override(Real, { basisOf: () => undefined }),
      }),
    ],
    test: inFile('begun-scopes', 'ends with the withdrawal of its update'),
  },
];
