/** Runs react-app.ts in a tab, with React's development build. */

import { flushSync } from 'react-dom';
import { createRoot, hydrateRoot, type Root } from 'react-dom/client';
import { appOf, type AppProps, Brittle, Field, Keeping, Restless, seen } from './react-app.js';

export { Brittle, Field, Keeping, Restless, seen };

declare const document: { querySelector(selector: string): Element & { innerHTML: string } };

const container = document.querySelector('#app');
let root: Root | undefined;

export function render(props: AppProps | null, content?: Parameters<typeof appOf>[1]): void {
  flushSync(() => (root ??= createRoot(container)).render(props && appOf(props, content)));
}

/** Hydrates the provider at once, and the counter only after `resume`. */
export function hydrate(html: string, props: AppProps): { resume: () => void } {
  container.innerHTML = html;
  let resolve: () => void;
  seen.suspense = new Promise((given) => (resolve = given));
  root = hydrateRoot(container, appOf(props));
  return {
    resume() {
      seen.suspense = null;
      resolve();
    },
  };
}

export const connections = (): string[] =>
  seen.stores.map(({ user, status }) => `${user} ${status.get().connection}`);
