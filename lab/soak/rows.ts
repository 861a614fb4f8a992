/** Turns the board's tasks and boards into the ledger's rows, from a table or from a page. */

import type { Row } from './ledger.js';

export const USER = 'ann';
export const BOARD = 'Shop';
/** Begins the titles of the tasks that only make the board large. The ledger omits them. */
export const ARCHIVED = 'old';

export interface Task {
  readonly id: string;
  readonly title: string;
  readonly done: boolean;
  readonly likes: number;
  readonly note?: string;
}

export interface Content {
  readonly tasks: readonly Task[];
  readonly boards: readonly string[];
}

/** Every title of a task starts with the task's name, such as `task 17`. */
export const nameOf = (title: string): string => title.replace(/,.*/, '');

export const boardRow = (board: string): Row => ({ name: `board ${board}`, fields: {} });

export const rowsOf = ({ tasks, boards }: Content): Row[] => [
  ...tasks.map((task) => ({ name: nameOf(task.title), fields: { ...task } })),
  ...boards.map(boardRow),
];
