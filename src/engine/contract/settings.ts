/** Validates the lookup settings that a front end is started with. */

import { HearsayError } from '../../base/errors.js';
import type { Setting } from './contract.js';
import { show } from '../../base/text/phrases.js';

/**
 * Returns all settings, with defaults applied. `wordFor` names a setting in messages. Throws HearsayError INVALID
 * for an unknown setting or an invalid URL.
 */
export function settingsOf(
  { name: service, settings }: { name: string; settings: Readonly<Record<string, Setting>> },
  given: Readonly<Record<string, string>>,
  wordFor: (setting: string) => string = (setting) => `the setting ${setting}`,
): Readonly<Record<string, string>> {
  for (const [name, value] of Object.entries(given)) {
    const setting = Object.hasOwn(settings, name) ? settings[name] : undefined;
    if (setting === undefined) {
      throw new HearsayError('INVALID', `service ${service} does not use ${wordFor(name)}`);
    }
    if (isWebAddress(setting.default) && !isWebAddress(value)) {
      const message = `${wordFor(name)} must be an address such as ${setting.default}, not ${show(value)}`;
      throw new HearsayError('INVALID', message);
    }
  }
  const defaults = Object.entries(settings).map(([name, setting]) => [name, setting.default]);
  return { ...(Object.fromEntries(defaults) as Record<string, string>), ...given };
}

/** A setting whose default is a URL must be a URL. */
export const isWebAddress = (text: string): boolean =>
  /^https?:\/\//i.test(text) && URL.canParse(text);
