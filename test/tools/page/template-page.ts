/** Uses the template's page through Playwright. */

import type { Page } from 'playwright-core';

export async function enter(page: Page, placeholder: string, text: string): Promise<void> {
  await page.getByPlaceholder(placeholder, { exact: true }).fill(text);
  await page.keyboard.press('Enter');
}

export const press = (page: Page, name: string): Promise<void> =>
  page.getByRole('button', { name, exact: true }).click();

export const sees = (page: Page, text: string): Promise<void> =>
  page.getByText(text).first().waitFor();
