/** Shows the warnings about the cluster, with their remedies. */

import type { Disturbed } from '../../../browser.js';
import { faultsFirst, type Warning } from '../../../client/status/warnings.js';

export function WarningsView({
  warnings,
  disturbed,
}: {
  warnings: readonly Warning[];
  disturbed: Disturbed | null;
}) {
  if (warnings.length === 0) return null;
  return (
    <section class="warnings" aria-label="Warnings">
      {faultsFirst(warnings).map((warning) => (
        <WarningView key={warning.kind} warning={warning} cause={causeOf(warning, disturbed)} />
      ))}
    </section>
  );
}

/** Explains a warning that the user's own experiment has caused. Returns null for any other warning. */
function causeOf({ kind }: Warning, disturbed: Disturbed | null): string | null {
  const { silent = [], cutOff = [] } = disturbed ?? {};
  if (cutOff.length > 0 && kind === 'connections')
    return 'The network is cut, so some replicas cannot reach each other. Press Connect to end the partition.';
  if (silent.length > 0 && kind === 'lag')
    return `Gossip is off at ${silent.join(', ')}. A replica stays behind until a request makes it fetch the missing records.`;
  return null;
}

function WarningView({ warning, cause }: { warning: Warning; cause: string | null }) {
  const { severity, findings, remedies } = warning;
  const lines = [
    ...findings.map((finding) => <p>{finding}</p>),
    ...remedies.map((remedy) => <p class="hint">{remedy}</p>),
  ];
  return cause === null ? (
    <div class={severity} role={severity === 'fault' ? 'alert' : undefined}>
      {lines}
    </div>
  ) : (
    <details class={severity}>
      <summary>{cause}</summary>
      {lines}
    </details>
  );
}
