/** Adapts the messages of a seed's readers to the command, which has paths and flags. */

import { HearsayError } from '../../base/errors.js';
import type { TableName } from '../formats/table-text.js';
import type { Target } from './input.js';

/** Those readers put a folder's label behind each file's name. No path has this character. */
const NO_LABEL = '\0';

export const reworded = (message: string): string =>
  message
    .replace(` in ${NO_LABEL}`, '')
    .replace(/\{"?(decimal|dates)"?:"([^"]+)"\}|\{ (decimal|dates): '([^']+)' \}/g, '--$1$3 $2$4')
    .replace(/ to source\.records$|, or skip it in seed$|: if the file has no quoting.*$/, '');

export const tableNameOf = (path: string, target: Target): TableName & Pick<Target, 'notice'> => ({
  file: path,
  label: NO_LABEL,
  notice: (sentence) => target.notice(reworded(sentence)),
});

export function* rewordingErrors<Item>(items: Iterable<Item>): Generator<Item> {
  try {
    yield* items;
  } catch (error) {
    throw error instanceof HearsayError
      ? new HearsayError(error.code, reworded(error.message))
      : error;
  }
}
