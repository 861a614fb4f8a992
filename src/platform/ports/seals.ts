/** Signs texts with a key that the front ends share. */

export interface Seals {
  /** Returns null if this process has no such key. */
  make(texts: readonly string[]): string | null;
  matches(seal: string, texts: readonly string[]): boolean;
}
