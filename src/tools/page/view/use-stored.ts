/** Keeps a choice of the user through a reload. Each tab of the browser has its own choices. */

import { useState } from 'preact/hooks';
import { orElse } from '../../../base/or-else.js';

/** The text is null until the user chooses. */
export function useStored(name: string): [string | null, (text: string) => void] {
  const key = `hearsay-${name}`;
  const [text, setText] = useState(() => sessionStorage.getItem(key));
  const store = (chosen: string): void => {
    setText(chosen);
    // A full storage must not block typing.
    orElse(() => sessionStorage.setItem(key, chosen), undefined);
  };
  return [text, store];
}
