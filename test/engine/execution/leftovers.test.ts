/** Nothing that service code leaves behind ends the process or changes a table (rule A19). */

import { randomBytes } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { readFile } from 'node:fs';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { expect } from 'chai';
import { NO_CLAIMS } from '../../../src/base/claims.js';
import { faultWords } from '../../../src/base/text/failure-text.js';
import type { Outside } from '../../../src/engine/contract/contract.js';
import type { Service } from '../../../src/engine/service/define.js';
import { withLoggedLeftovers } from '../../../src/engine/execution/leftover-log.js';
import { containLeftovers, titleOf } from '../../../src/engine/execution/leftovers.js';
import { Engine } from '../../../src/engine/engine.js';
import { guardOwnProcess } from '../../../src/engine/environment/process-guard.js';
import { replaceGlobal, type Undo } from '../../../src/engine/environment/replace-global.js';
import { currentCall } from '../../../src/engine/environment/service-calls.js';
import { restoreRealTime } from '../../../src/engine/environment/real-time.js';
import { openSqlDatabase, type SqlDatabase } from '../../../src/engine/sqlite/sql-database.js';
import { checkConvergence, simulate } from '../../../src/testing.js';
import { sourceOf } from '../support.js';
import { type Notes, type Part, sampleService } from '../environment/sample-service.js';

const CONTEXT = { user: '', id: 'session:1', stamp: '1' };
const OUTSIDE: Outside = { settings: {}, get: () => Promise.reject(new Error('late')) };

function raise(thrown: unknown = new Error('late')): never {
  throw thrown;
}
const fail = (): never => raise();
const reject = async (): Promise<void> => raise();

/** Each starts work that fails with the word `late`. */
const LEFTOVERS: Readonly<Record<string, () => unknown>> = {
  'a rejected promise': reject,
  'a rejection without an error': async () => raise('late'),
  'a rejection after several awaits': async () => {
    await sleep(1);
    await nextTurn();
    await reject();
  },
  'a lazy thenable': () =>
    // oxlint-disable-next-line unicorn/no-thenable -- query builders are such objects
    new Promise<unknown>((resolve) => resolve({ then: () => setTimeout(fail) })),
  'a timer': () => setTimeout(() => raise('late')),
  'a timer that starts a promise': () => setTimeout(() => void reject()),
  'a microtask': () => queueMicrotask(fail),
  'a tick': () => process.nextTick(() => setImmediate(fail)),
  'a callback of a file': () => readFile('', () => void reject()),
  'a callback of crypto': () => randomBytes(8, () => void reject()),
  'an error event': () => setImmediate(() => new EventEmitter().emit('error', new Error('late'))),
  'an event handler': () => {
    const target = new EventTarget();
    target.addEventListener('sent', fail);
    target.dispatchEvent(new Event('sent'));
  },
};

describe('what service code leaves behind', () => {
  let database: SqlDatabase;
  let unguard: Undo;

  before(() => void (unguard = guardOwnProcess()));
  after(() => unguard());
  beforeEach(async () => {
    database = await openSqlDatabase();
    sampleService('apply', () => {}).createTables(database);
  });
  afterEach(() => database.close());

  const apply = (service: Service): void => service.apply(database, 'note', {}, CONTEXT);
  const CALLS: Readonly<Record<Part, readonly [title: string, (service: Service) => unknown]>> = {
    apply: ['apply of note', apply],
    forced: ['apply of decide', (service) => service.applyForced(database, 'decide', {}, CONTEXT)],
    check: ['check of note', (service) => service.check(database, 'note', {}, '')],
    run: ['run of read', (service) => service.query(database, 'read', {}, '')],
    authorize: [
      'authorize of find',
      (service) => service.authorizeLookup(database, 'find', {}, '', NO_CLAIMS),
    ],
    schema: ['a schema of note', (service) => service.parse('update', 'note', {}, '')],
    look: ['the lookup of find', (service) => service.lookUp('find', {}, '', OUTSIDE)],
    seed: ['seed', (service) => service.seed(database, sourceOf({}), () => {})],
    forget: ['forget', (service) => service.forget(database, '1')],
  };

  /** Resolves with the first uncaught error and its call. Mocha fails the test if the error reaches the process. */
  const failureOf = (service: Service, call: (service: Service) => unknown): Promise<string> =>
    new Promise((resolve) => {
      call(
        containLeftovers(service, {
          onLeft: () => {},
          onUncaught: (origin, error) => resolve(`${titleOf(origin)}: ${faultWords(error)}`),
        }),
      );
    });

  for (const [part, [title, call]] of Object.entries(CALLS)) {
    it(`fails in the name of ${title}`, async () => {
      for (const [what, leave] of Object.entries(LEFTOVERS)) {
        const service = sampleService(part as Part, () => void leave());
        expect(await failureOf(service, call), what).to.match(new RegExp(`^${title}: .*late`));
      }
    });
  }

  it('does not throw into the code that emits an event of the process', async () => {
    const emitter: EventEmitter = process;
    const service = sampleService('apply', () => void emitter.once('sample', fail));
    const failure = failureOf(service, apply);
    const heard: unknown[] = [];
    emitter.once('sample', (word) => heard.push(word, currentCall()));
    emitter.emit('sample', 'hello');
    expect(await failure).to.contain('a listener of the process of note: Error: late');
    expect([heard, emitter.listenerCount('sample')]).to.deep.equal([['hello', undefined], 0]);
  });

  it('cannot call process.exit', async () => {
    const service = sampleService('apply', () => void reject().catch(() => process.exit(1)));
    expect(await failureOf(service, apply)).to.contain('may not call process.exit');
  });

  const WRITES: Readonly<Record<string, (db: Notes) => unknown>> = {
    SQL: (db) => db.run("INSERT INTO lines VALUES ('late')"),
    put: (db) => db.put('notes', { id: 'late', text: '' }),
  };
  for (const [how, write] of Object.entries(WRITES)) {
    for (const isStopped of [false, true]) {
      it(`cannot write with ${how} after its apply has ${isStopped ? 'been stopped' : 'returned'}`, async () => {
        const service = sampleService('apply', (db) => {
          setTimeout(() => raise(`has written ${String(write(db))}`));
          // oxlint-disable-next-line no-unmodified-loop-condition -- the timeout ends it
          while (isStopped);
        });
        const failure = await failureOf(service, (contained) => {
          const run = (): unknown =>
            runInNewContext('run()', { run: () => apply(contained) }, { timeout: 300 });
          if (!isStopped) return apply(contained);
          expect(run).to.throw('timed out');
          restoreRealTime();
          expect(currentCall()).to.equal(undefined);
        });
        expect(failure).to.contain('used the database after it had returned');
      });
    }
  }

  it("does not include hearsay's own work for a lookup or a seed", async () => {
    const calls: unknown[] = [];
    const note = async (): Promise<never> => {
      await nextTurn();
      calls.push(currentCall());
      return raise();
    };
    const service: Service = {
      ...sampleService('apply', () => {}),
      lookUp: async (_operation, _args, _user, outside) => (void outside.get('', 1), {}),
    };
    const lookUp = (contained: Service) => {
      contained.seed(database, sourceOf({}), () => calls.push(currentCall()));
      return contained.lookUp('find', {}, '', { settings: {}, get: note });
    };
    expect(await failureOf(service, lookUp)).to.contain('the lookup of find: Error: late');
    expect(calls).to.deep.equal([undefined, undefined]);
  });

  it("does not include hearsay's warning of a rounded integer", () => {
    const calls: unknown[] = [];
    const reading = sampleService('apply', (db) => db.get('SELECT 9007199254740993'));
    const problems = { tellFault: () => calls.push(currentCall()) };
    apply(new Engine({ service: withLoggedLeftovers(reading), database, problems }).service);
    expect(calls).to.deep.equal([undefined]);
  });

  it('is logged once, however often it happens, and whatever it throws', async () => {
    const lines: string[] = [];
    const unreadable = Object.defineProperty(new Error('late'), 'stack', { get: fail });
    const service = sampleService('apply', () => void Promise.reject(unreadable));
    const logged = withLoggedLeftovers(service, { say: (_, line) => lines.push(line) });
    for (let count = 0; count < 1000; count++) apply(logged);
    await nextTurn();
    expect(lines).to.have.lengthOf(2);
    expect(lines[0]).to.contain('apply of note left a promise behind');
    expect(lines[1]).to.match(/of the service failed: .*late \(started by apply of note\)$/);
  });
});

describe('the kit, on what service code leaves behind', () => {
  const workload = { makeUpdate: () => ({ operation: 'note', args: {} }), source: sourceOf({}) };
  const messageOf = (test: Promise<unknown>): Promise<string> =>
    test.then(
      () => 'nothing found',
      (error: Error) => error.message,
    );
  const reportOn = (part: Part, code: () => unknown): Promise<string> =>
    messageOf(
      checkConvergence(
        sampleService(part, () => void code()),
        { ...workload, histories: 1, updates: 3 },
      ),
    );

  const FAULTS: readonly (readonly [Part, () => unknown, string])[] = [
    ['apply', reject, 'apply of note leaves a promise behind'],
    ['apply', () => setInterval(fail, 1e6), 'apply of note leaves a timer behind'],
    ['apply', () => new FinalizationRegistry(fail), 'leaves a finalizer behind'],
    ['apply', () => process.nextTick(fail), 'apply of note leaves work behind that fails'],
    ['check', () => sleep(1), 'check of note leaves a promise behind'],
    ['authorize', () => readFile('', () => {}), 'leaves a file operation behind'],
    ['schema', reject, 'a schema of note leaves a promise behind'],
    ['forget', reject, 'forget leaves a promise behind'],
    ['seed', reject, 'seed leaves work behind that fails: Error: late'],
  ];
  for (const [part, code, words] of FAULTS) {
    it(`reports: ${words}`, async () => {
      expect(await reportOn(part, code)).to.contain(words);
    });
  }

  it('accepts an async helper that has ended', async () => {
    expect(await reportOn('apply', async () => {})).to.equal('nothing found');
  });

  const HARMLESS: Readonly<Record<string, () => unknown>> = {
    'a cleared timer': () => clearTimeout(setTimeout(fail, 1e6)),
    'a cleared immediate': () => clearImmediate(setImmediate(fail)),
    'a timer without a reference, as tracing sets it': () => setTimeout(() => {}).unref(),
    'a removed listener': () => process.on('warning', fail).off('warning', fail),
  };
  for (const [what, code] of Object.entries(HARMLESS)) {
    it(`accepts ${what}`, async () => {
      expect(await reportOn('apply', code)).to.equal('nothing found');
    });
  }

  it('accepts other work with allowLeftovers, unless it fails', async () => {
    const allowing = { ...workload, allowLeftovers: true, histories: 1, updates: 3 };
    const [harmless, failing] = [
      sampleService('apply', () => void sleep(1)),
      sampleService('apply', () => void reject()),
    ];
    expect(await messageOf(checkConvergence(harmless, allowing))).to.equal('nothing found');
    expect(await messageOf(simulate(harmless, allowing, { seed: 1 }))).to.equal('nothing found');
    expect(await messageOf(checkConvergence(failing, allowing))).to.contain(
      'work behind that fails',
    );
  });

  it('names a leftover that only the first call leaves', async () => {
    let timer: unknown;
    expect(await reportOn('apply', () => (timer ??= setTimeout(fail, 1e6)))).to.contain(
      'apply of note leaves a timer behind',
    );
  });

  it("accepts the timer of a test runner's console, and restores that console", async () => {
    const buffering = { ...console, debug: () => void setTimeout(() => {}) };
    const restore = replaceGlobal('console', () => buffering);
    try {
      const reports = [1, 2].map(() => reportOn('apply', () => globalThis.console.debug()));
      expect(await Promise.all(reports)).to.deep.equal(['nothing found', 'nothing found']);
      expect(console).to.equal(buffering);
    } finally {
      restore();
    }
  });

  it('reports in a simulation too', async () => {
    for (const part of ['apply', 'check'] as const) {
      const service = sampleService(part, () => void reject());
      expect(await messageOf(simulate(service, workload, { seed: 1 }))).to.contain(
        `${part} of note leaves a promise behind`,
      );
    }
  });
});
