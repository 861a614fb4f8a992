/** Plays a history of appends, summaries and restarts against any storage, in Node or in a tab. */

import type { SharedLog } from '../../src/platform/ports/shared-log.js';

export const TABS = 3;

/** A text by its description, so that a history stays small. */
export interface Text {
  readonly length: number;
  readonly offset: number;
  /** Has characters of two to four bytes. */
  readonly isWide: boolean;
}

export type Step =
  | { readonly kind: 'exchange'; readonly tab: number; readonly added: readonly Text[] }
  /** Summarizes what the tab has read, which another tab may have summarized since. */
  | { readonly kind: 'replace'; readonly tab: number; readonly summary: Text }
  | { readonly kind: 'restart' };

/** Browsers compress values, so the texts must not repeat within the 64 KiB that a compressor sees. */
const NOISE = ((): string => {
  let state = 1;
  const next = (): number => (state = (Math.imul(state, 48_271) + 11) >>> 0) >>> 25;
  return Array.from({ length: 100_003 }, () => String.fromCharCode(next())).join('');
})();

function textOf({ length, offset, isWide }: Text): string {
  const start = isWide && length >= 4 ? 'é€😀' : '';
  const noise = NOISE.repeat(Math.ceil((offset + length) / NOISE.length));
  return start + noise.slice(offset, offset + length - start.length);
}

/**
 * Returns what each exchange has returned: each entry's position, and the index of its text among all written texts.
 * `open` returns a log for each tab.
 */
export async function playHistory(
  open: () => Promise<SharedLog[]>,
  steps: readonly Step[],
): Promise<[position: number, text: number][][]> {
  const written: string[] = [];
  const write = (text: Text): string => written[written.push(textOf(text)) - 1] as string;
  const openTabs = async () => (await open()).map((log) => ({ log, position: 0 }));
  const closeTabs = () => Promise.all(tabs.map(({ log }) => log.close()));
  const results: [number, number][][] = [];
  let tabs = await openTabs();
  try {
    for (const step of steps) {
      if (step.kind === 'restart') {
        await closeTabs();
        tabs = await openTabs();
        continue;
      }
      const tab = tabs[step.tab] as (typeof tabs)[number];
      if (step.kind === 'exchange') {
        const entries = await tab.log.exchange(tab.position, step.added.map(write));
        tab.position = entries.at(-1)?.position ?? tab.position;
        results.push(entries.map(({ position, text }) => [position, written.indexOf(text)]));
      } else if (tab.position > 0)
        await tab.log.replace({ position: tab.position, text: write(step.summary) });
    }
    return results;
  } finally {
    await closeTabs();
  }
}
