/** A small JSON text that outlives a process. It is a cache: a missing or damaged text counts as empty. */

export interface KeptText {
  readonly text: string;
  /** Returns null if the text is damaged, or does not fit the schema. */
  read<Value>(schema: { parse(json: unknown): Value }): Value | null;
  /** Takes effect at once, and reaches the disk later. */
  write(value: object, onProblem: (words: string) => void): void;
}
