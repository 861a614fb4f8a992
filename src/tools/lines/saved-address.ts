/** Offers a customer of the food shop the saved address, as words to add to a rejected `checkout`. */

import { HearsayError } from '../../base/errors.js';
import type { Client } from '../../client/api.js';
import type { Arguments } from '../../wire/messages.js';
import type { Details } from '../shop/answers.js';
import { quoteWord } from './words.js';

/** Returns any other error unchanged. */
export async function withSavedAddress(
  failure: unknown,
  client: Client,
  operation: string,
  args: Arguments,
): Promise<unknown> {
  const isCheckout = client.service === 'hungry' && operation === 'checkout';
  if (!isCheckout || !(failure instanceof HearsayError)) return failure;
  const { code, message, definite, issues } = failure;
  const missing = (['postcode', 'address'] as const).filter(
    (name) => args[name] === undefined && issues?.some(({ path }) => path[0] === name),
  );
  if (missing.length === 0) return failure;
  const saved = await client.query('details').then(
    ({ value }) => value as Details | null,
    () => null,
  );
  if (saved === null) return failure;
  const words = missing.map((name) => `${name}=${quoteWord(saved[name])}`).join(' ');
  return new HearsayError(code, `${message}; for your saved address, add ${words}`, {
    definite,
    issues,
  });
}
