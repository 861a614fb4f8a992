/** Explains the colours of the diagram's arrows. */

const LEGEND = [
  ['request', 'request and answer'],
  ['gossip', 'gossip'],
  ['fetch', 'fetch on demand'],
  ['order', 'order by the primary'],
] as const;

export function Legend() {
  return (
    <ul class="legend">
      {LEGEND.map(([kind, words]) => (
        <li class={kind}>{words}</li>
      ))}
    </ul>
  );
}
