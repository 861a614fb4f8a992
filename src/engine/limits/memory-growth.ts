/** Measures how far the memory of the process has grown. */

const peakBytes = (): number => process.resourceUsage().maxRSS * 1024;

/** Returns null if the size cannot be read. On Linux that takes a file descriptor, and none may be free. */
function residentBytes(): number | null {
  try {
    return process.memoryUsage.rss();
  } catch {
    return null;
  }
}

export const residentOrPeakBytes = (): number => residentBytes() ?? peakBytes();

export class MemoryGrowth {
  /** A collection of older garbage must not hide the growth, so it counts from the lowest point. */
  #leastBytes = residentBytes() ?? Number.POSITIVE_INFINITY;
  readonly #firstPeakBytes = peakBytes();

  /** Without the present size, returns the growth of the peak, which is never more. */
  sampleBytes(): number {
    const bytes = residentBytes();
    if (bytes === null) return peakBytes() - this.#firstPeakBytes;
    this.#leastBytes = Math.min(this.#leastBytes, bytes);
    return bytes - this.#leastBytes;
  }
}
