/**
 * Blocks this thread while a shared word has a value. One wait is not enough: the other thread notifies after it has
 * changed the word, so the notification of an earlier change can wake the next wait.
 */
export function blockWhile(words: Int32Array, index: number, value: number): void {
  while (Atomics.load(words, index) === value) Atomics.wait(words, index, value);
}
