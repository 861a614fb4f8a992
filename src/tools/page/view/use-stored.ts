/** Keeps a choice of the user through a reload. Each tab of the browser has its own choices. */

import { useState } from 'preact/hooks';
import { jsonIn, orElse } from '../../../base/or-else.js';

/** Returns null until the user chooses. */
export const readStored = <Value>(name: string): Value | null =>
  (jsonIn(sessionStorage.getItem(`hearsay ${name}`) ?? '') ?? null) as Value | null;

/** A full storage must not block typing. */
export const store = (name: string, value: unknown): void =>
  orElse(() => sessionStorage.setItem(`hearsay ${name}`, JSON.stringify(value)), undefined);

export function useStored<Value = string>(
  name: string,
): [Value | null, (value: Value | null) => void] {
  const [value, setValue] = useState(() => readStored<Value>(name));
  const choose = (chosen: Value | null): void => {
    setValue(chosen);
    store(name, chosen);
  };
  return [value, choose];
}
