/** Records one subject's workload, and then starts the product on the states that crashes and failed writes leave. */

import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { thrownText } from '../../src/base/errors.js';
import type { Random } from '../../src/base/random.js';
import { reservePorts } from '../processes/ports.js';
import {
  type CrashPoint,
  crashPointsIn,
  cutsAfterAcknowledgementsIn,
  describeOperation,
  drawCrash,
  failuresIn,
  inTurns,
  type Situated,
} from './choice.js';
import type { Crash } from './disk.js';
import { History } from './history.js';
import { digestOf, type Image, readImage, writeImage } from './image.js';
import type { Product } from './product.js';
import { type Failure, Recording } from './recording.js';
import { NAMES, Stage, Stopped } from './stage.js';
import type { Phase, Subject } from './subject.js';

const KILL: Crash = { kind: 'kill', seed: 0 };

/** For so many plain crashes, one write fails, and one recovery is recorded. */
const ROUND = 10;
/** The points that are tried in one recorded recovery. */
const POINTS_A_RECOVERY = 2;

export interface Finding {
  readonly subject: string;
  /** What happened before the start that failed. */
  readonly story: string;
  readonly problem: string;
  readonly output: string;
  readonly image: Image;
}

export interface Counts {
  /** The different sets of files on which the product has passed. */
  states: number;
  /** Those among them that follow a failed write or sync, and a crash during recovery. */
  afterFailure: number;
  inRecovery: number;
}

export interface SearchInit {
  readonly subject: Subject;
  readonly product: Product;
  readonly recorder: string;
  /** An unused folder. */
  readonly root: string;
  readonly kinds: readonly Crash['kind'][];
  readonly random: Random;
  readonly onFinding: (finding: Finding) => void;
  readonly isOver: () => boolean;
}

interface Recorded {
  readonly phase: Phase;
  /** The history before the phase, and with the phase. */
  readonly before: History;
  readonly history: History;
}

export class Search {
  readonly counts: Counts = { states: 0, afterFailure: 0, inRecovery: 0 };
  readonly #init: SearchInit;
  /** The most acknowledged updates with which each set of files was tried. */
  readonly #tried = new Map<string, number>();
  #ports: readonly number[] = [];
  #runs = 0;
  #lastStage: Stage | null = null;

  constructor(init: SearchInit) {
    this.#init = init;
  }

  /** Ends once so many different states were tried, or all of them. */
  async run(wanted: number): Promise<void> {
    const { kinds, random, isOver, root } = this.#init;
    this.#ports = await reservePorts(2 * NAMES.length);
    try {
      const phases = await this.#recordWorkload();
      const inPhases = <Item>(itemsOf: (history: History) => Situated<Item>[]) =>
        inTurns(
          phases.map((recorded) =>
            itemsOf(recorded.history).map(
              ([situation, item]) => [situation, { ...recorded, item }] as const,
            ),
          ),
          random,
        );
      const failures = inPhases(({ lastOperations }) => failuresIn(lastOperations));
      let passed = 0;
      const cuts = inPhases(({ lastOperations }) => cutsAfterAcknowledgementsIn(lastOperations));
      const firstCuts = kinds.includes('power cut') ? cuts.slice(0, phases.length) : [];
      const points = inPhases(({ lastOperations }) => crashPointsIn(lastOperations, kinds, random));
      for (const { phase, history, item } of [...firstCuts, ...points]) {
        if (this.#tried.size >= wanted || isOver()) break;
        const story = `${phase.name}: ${describePoint(history, item)}`;
        const crashed = history.cutAfter(item.count);
        if (!(await this.#check(phase, crashed, item.crash, story))) continue;
        const turn = ++passed % ROUND;
        if (turn === 2) await this.#crashRecovery(phase, crashed, item.crash, story);
        const failure = turn === 1 ? failures.shift() : undefined;
        if (failure !== undefined) await this.#fail(failure, failure.item);
      }
    } finally {
      await this.#lastStage?.stop('SIGKILL');
      for (const path of [root, `${root}.logs`, `${root}.trace`])
        rmSync(path, { recursive: true, force: true });
    }
  }

  async #recordWorkload(): Promise<Recorded[]> {
    const { subject, root } = this.#init;
    mkdirSync(root, { recursive: true });
    let history = new History((await subject.initial?.(root)) ?? new Map());
    const recorded: Recorded[] = [];
    for (const phase of subject.phases) {
      const [before, end] = [history, { isOrderly: false }];
      history = await this.#record(before, KILL, null, async (stage) => {
        await phase.work(stage);
        end.isOrderly = stage.isIdle;
      });
      recorded.push({ phase, before, history });
      // A kill may come between an operation and its record.
      if (end.isOrderly && digestOf(history.imageAfter(KILL)) !== digestOf(readImage(root)))
        throw new Error(`${subject.name}, ${phase.name}: the recording does not explain the files`);
    }
    return recorded;
  }

  /** Lets a crash end the history, and records a further run on the files that it leaves. */
  async #record(
    history: History,
    crash: Crash,
    failure: Failure | null,
    work: Phase['work'],
  ): Promise<History> {
    const { recorder, root, subject } = this.#init;
    const inodes = writeImage(history.imageAfter(crash), root);
    const recording = new Recording(recorder, root);
    const stage = this.#newStage(recording, failure);
    try {
      await work(stage);
    } catch (error) {
      if (failure === null || !(error instanceof Stopped))
        throw new Error(`${subject.name}: ${thrownText(error)}\n${stage.output}`, { cause: error });
    } finally {
      await stage.stop('SIGKILL');
    }
    return history.with({ crash, inodes, operations: recording.read() });
  }

  /** Repeats a phase with one failed write or sync, after which the process may exit. A crash follows. */
  async #fail({ phase, before }: Recorded, failure: Failure): Promise<void> {
    const story = `${phase.name}: write or sync number ${failure.call} fails with ${failure.code}`;
    const history = await this.#recordOrReport(story, before, KILL, failure, phase.work);
    const failed = history?.lastOperations.find(({ kind }) => kind === 'failure');
    // The threads of this run may have made fewer calls.
    if (history === null || failed === undefined) return;
    const crash = drawCrash(this.#init.kinds, this.#init.random);
    if (await this.#check(phase, history, crash, `${story} (${failed.path}), then ${crash.kind}`))
      this.counts.afterFailure++;
  }

  async #crashRecovery(phase: Phase, crashed: History, crash: Crash, story: string): Promise<void> {
    const { kinds, random } = this.#init;
    const history = await this.#recordOrReport(story, crashed, crash, null, (stage) =>
      phase.verify(stage, crashed.ledger),
    );
    if (history === null) return;
    const points = inTurns([crashPointsIn(history.lastOperations, kinds, random)], random);
    for (const point of points.slice(0, POINTS_A_RECOVERY)) {
      const both = `${story}; in the recovery, ${describePoint(history, point)}`;
      if (await this.#check(phase, history.cutAfter(point.count), point.crash, both))
        this.counts.inRecovery++;
    }
  }

  async #recordOrReport(
    story: string,
    history: History,
    crash: Crash,
    failure: Failure | null,
    work: Phase['work'],
  ): Promise<History | null> {
    try {
      return await this.#record(history, crash, failure, work);
    } catch (error) {
      const { subject, onFinding } = this.#init;
      onFinding({
        subject: subject.name,
        story,
        problem: thrownText(error),
        output: '',
        image: history.imageAfter(crash),
      });
      return null;
    }
  }

  /** Returns whether the crash leaves a new state, and the product passes on it. */
  async #check(phase: Phase, history: History, crash: Crash, story: string): Promise<boolean> {
    const { subject, root, onFinding } = this.#init;
    const [image, { ledger }] = [history.imageAfter(crash), history];
    const digest = digestOf(image);
    const earlier = this.#tried.get(digest);
    // The same files are a harder test if more updates have been acknowledged.
    if (earlier !== undefined && earlier >= ledger.acknowledged.size) return false;
    this.#tried.set(digest, ledger.acknowledged.size);
    writeImage(image, root);
    const stage = this.#newStage(null, null);
    if (this.#lastStage !== null) stage.adoptTill(this.#lastStage);
    this.#lastStage = stage;
    let problem = await phase.verify(stage, ledger).then(() => null, thrownText);
    if (problem !== null || subject.keepsTill !== true) await stage.stop('SIGKILL');
    const paths = readdirSync(root, { recursive: true, encoding: 'utf8' });
    const copy = paths.find((path) => path.includes('damaged-'));
    if (stage.reportsDamage || copy !== undefined)
      problem = [
        problem,
        `damage is reported${copy === undefined ? '' : `, in ${join(root, copy)}`}`,
      ]
        .filter(Boolean)
        .join(', and ');
    if (problem !== null)
      onFinding({ subject: subject.name, story, problem, output: stage.output, image });
    else if (earlier === undefined) this.counts.states++;
    return problem === null && earlier === undefined;
  }

  #newStage(recording: Recording | null, failure: Failure | null): Stage {
    const { product, root } = this.#init;
    rmSync(`${root}.logs`, { recursive: true, force: true });
    return new Stage({
      product,
      root,
      ports: this.#ports,
      recording,
      failure,
      idPrefix: `run${++this.#runs}`,
    });
  }
}

function describePoint({ lastOperations }: History, { count, crash }: CrashPoint): string {
  const last = lastOperations[count - 1];
  return `${crash.kind} after operation ${count}${last ? ` (${describeOperation(last)})` : ''}`;
}
