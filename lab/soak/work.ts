/** Chooses the updates of one round. Each tab edits its own tasks, so the order of a task's updates is known. */

import type { Random } from '../../src/base/random.js';
import type { Effect } from './ledger.js';
import type { Update } from './probe-main.js';
import { BOARD, boardRow, nameOf, type Task } from './rows.js';

export const TABS = 3;
const NOTE_LENGTH = 100_000;
/** The first tasks get the notes, and are never removed. */
const NOTED_TASKS = 8 * TABS;
/** A quarter of the edits go to a tab's newest tasks, which are often still unsent. */
const NEWEST_TASKS = 20;

export interface Job extends Update {
  /** Null if the service must refuse the update. */
  readonly effect: Effect | null;
}

interface Target {
  readonly name: string;
  readonly id: string;
}

const numberOf = (name: string): number => Number(name.slice('task '.length));

const like = ({ name, id }: Target): Job => ({
  operation: 'likeTask',
  args: { board: BOARD, id },
  effect: { kind: 'count', name, field: 'likes' },
});

export class Work {
  /** A board to which the user is invited only at the end of the round. */
  privateBoard = '';
  readonly #random: Random;
  /** For each tab, its tasks that certainly exist, oldest first. */
  #targets: Target[][] = [];
  /** Removing one of these tasks would hide its edits from the next comparison. */
  readonly #edited = new Set<string>();
  readonly #tasks: number;
  #next: number;

  /** Keeps the board at about `tasks` tasks, whose numbers are taken. */
  constructor(tasks: number, random: Random) {
    this.#tasks = this.#next = tasks;
    this.#random = random;
  }

  /** Continues from the tasks that the tables hold. */
  startRound(tasks: readonly Task[]): void {
    const all = tasks
      .map(({ id, title }) => ({ id, name: nameOf(title) }))
      .sort((one, other) => numberOf(one.name) - numberOf(other.name));
    this.#targets = Array.from({ length: TABS }, (_, tab) =>
      all.filter((_task, index) => index % TABS === tab),
    );
    this.#edited.clear();
    this.privateBoard = `Private ${this.#next++}`;
  }

  /** The task whose note the tab keeps open. */
  openTaskOf(tab: number): string {
    return this.#targets[tab]?.[0]?.id ?? '';
  }

  onAdded(tab: number, target: Target): void {
    this.#targets[tab]?.push(target);
    this.#edited.add(target.name);
  }

  /** Returns causal updates. Only a stored update can be a dependency, so a burst edits no value twice. */
  burst(tab: number, size: number): Job[] {
    const written = new Set<string>();
    const isFirstWrite = (value: string): boolean => written.size < written.add(value).size;
    const random = this.#random;
    const targets = this.#targets[tab] ?? [];
    return Array.from({ length: size }, () => {
      const share = random.below(200);
      const noted = targets[random.below(NOTED_TASKS / TABS)] as Target;
      if (share < 1) return this.#forbidden();
      if (share < 3 && isFirstWrite(`note of ${noted.name}`)) return this.#note(noted);
      if (share < 23)
        return targets.length * TABS > this.#tasks ? this.#remove(targets) : this.#add();
      const target = random.pick(random.chance(1, 4) ? targets.slice(-NEWEST_TASKS) : targets);
      this.#edited.add(target.name);
      return share < 70 && isFirstWrite(target.name) ? this.#edit(target) : like(target);
    });
  }

  /** Returns a forced update. A second execution would be refused, because the name is then taken. */
  newBoard(): Job & { readonly effect: Effect } {
    const board = `Plan ${this.#next++}`;
    return {
      operation: 'createBoard',
      args: { board },
      effect: { kind: 'add', ...boardRow(board) },
    };
  }

  #forbidden(): Job {
    const args = { board: this.privateBoard, title: `task ${this.#next++}` };
    return { operation: 'addTask', args, effect: null };
  }

  #edit({ name, id }: Target): Job {
    const fields = { title: `${name}, edit ${this.#next++}`, done: this.#random.chance(1, 2) };
    const effect = { kind: 'set', name, fields } as const;
    return { operation: 'editTask', args: { board: BOARD, id, ...fields }, effect };
  }

  #note({ name, id }: Target): Job {
    const note = `note ${this.#next++} ${this.#random.nonce(NOTE_LENGTH)}`.slice(0, NOTE_LENGTH);
    const effect = { kind: 'set', name, fields: { note } } as const;
    return { operation: 'writeNote', args: { board: BOARD, id, note }, effect };
  }

  #add(): Job {
    const title = `task ${this.#next++}`;
    const fields = { title, done: false, likes: 0, note: '' };
    const effect = { kind: 'add', name: title, fields } as const;
    return { operation: 'addTask', args: { board: BOARD, title }, effect };
  }

  #remove(targets: Target[]): Job {
    const target = this.#random.pick(
      targets.filter(({ name }) => numberOf(name) >= NOTED_TASKS && !this.#edited.has(name)),
    );
    targets.splice(targets.indexOf(target), 1);
    const { name, id } = target;
    return {
      operation: 'removeTask',
      args: { board: BOARD, id },
      effect: { kind: 'remove', name },
    };
  }
}
