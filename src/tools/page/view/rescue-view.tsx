/** Shows the shop's offer while a majority of the replicas is dead. */

import { useEffect, useMemo, useState } from 'preact/hooks';
import type { PageClient } from '../../../browser.js';
import { type Offer, Rescue } from '../../shop/rescue.js';

export function RescueView({ client }: { client: PageClient }) {
  const [offer, setOffer] = useState<Offer | null>(null);
  const rescue = useMemo(() => new Rescue(client, setOffer), [client]);
  useEffect(() => rescue.start(), [rescue]);
  if (offer === null) return null;
  return (
    <section class="card rescue" aria-label="Lost majority">
      <p role="alert">{offer.text}</p>
      <div class="buttons">
        {offer.choices.map(([choice, label]) => (
          <button
            key={choice}
            type="button"
            class={choice === 'restart' ? 'main' : ''}
            // The second half of a double click must not accept the loss.
            onClick={({ detail }) => detail < 2 && void rescue.choose(choice)}
          >
            {label}
          </button>
        ))}
      </div>
    </section>
  );
}
