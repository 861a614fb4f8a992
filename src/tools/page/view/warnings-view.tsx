/** Shows the warnings about the cluster, with their remedies. */

import { faultsFirst, type Warning } from '../../../client/warnings.js';

/** Replaces the advice on firewalls while the user has cut the connections. */
const RECONNECT = ['to end the partition, press Connect'];

export function WarningsView({
  warnings,
  isCutOff,
}: {
  warnings: readonly Warning[];
  isCutOff: boolean;
}) {
  if (warnings.length === 0) return null;
  return (
    <section class="warnings" aria-label="Warnings">
      {faultsFirst(warnings).map(({ kind, severity, findings, remedies }) => (
        <div key={kind} class={severity} role={severity === 'fault' ? 'alert' : undefined}>
          {findings.map((finding) => (
            <p>{finding}</p>
          ))}
          {(kind === 'connections' && isCutOff ? RECONNECT : remedies).map((remedy) => (
            <p class="hint">{remedy}</p>
          ))}
        </div>
      ))}
    </section>
  );
}
