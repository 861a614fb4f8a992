/** Returns the index of the next separator, or the text's length. Scanning with it is much faster than `split`. */
export function indexOrEnd(text: string, separator: string, from = 0): number {
  const index = text.indexOf(separator, from);
  return index < 0 ? text.length : index;
}
