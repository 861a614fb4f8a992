/** For pages that show their store's status as in "connected, 2 pending" or "Saving 2 changes". */

import type { Page } from 'playwright-core';

const IS_PENDING = String.raw`/, [1-9]\d* pending|Saving \d/.test(document.body.textContent)`;

/**
 * Runs an action that makes one update, and waits until the update has ended. A query shows an update before it is
 * stored, and the status counts it only afterwards. So an effect with nothing pending proves no acknowledgement.
 */
export async function sendUpdate(page: Page, action: () => Promise<void>): Promise<void> {
  await page.waitForFunction(`!${IS_PENDING}`);
  await page.evaluate(`window.wasPending = false;
    new MutationObserver(() => (wasPending ||= ${IS_PENDING}))
      .observe(document.body, { subtree: true, childList: true, characterData: true })`);
  await action();
  await page.waitForFunction(`wasPending && !${IS_PENDING}`);
}
