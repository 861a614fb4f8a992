/** The flag `--service`, and the flags' names for a service's settings. Every command needs these, so this file loads no engine. */

import { flag } from '../platform/flags/options.js';
import { either, text, type ValueType } from '../platform/flags/values.js';
import { BUILT_IN_NAMES } from '../services/names.js';

export const DEFAULT_SERVICE = 'movies';

export const serviceName: ValueType<string> = { ...text, suggestions: BUILT_IN_NAMES };

export const SERVICE = flag(
  '--service NAME|FILE',
  either([...BUILT_IN_NAMES, 'the file of your own service']),
  serviceName,
);

/** Whether the value of `--service` is a path. The name of a service has no dot or slash. */
export const isServiceFile = (nameOrFile: string): boolean => /[./\\]/.test(nameOrFile);

/** The flag for a setting of a service: `postcodesIo` becomes `--postcodes-io`. */
export const settingFlag = (setting: string): `--${string}` =>
  `--${setting.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
