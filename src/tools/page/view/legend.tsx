/** Explains the colours of the diagram's arrows. */

import type { ComponentChildren } from 'preact';

const LEGEND = [
  ['request', 'request and answer'],
  ['gossip', 'gossip'],
  ['fetch', 'fetch on demand'],
  ['order', 'order by the primary'],
] as const;

/** `children` are further items. */
export function Legend({ children }: { children?: ComponentChildren }) {
  return (
    <ul class="legend">
      {LEGEND.map(([kind, words]) => (
        <li class={kind}>{words}</li>
      ))}
      {children}
    </ul>
  );
}
