/** Shows the shop's offer while a majority of the replicas is dead, and the result of a recovery. */

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { PageClient } from '../../../browser.js';
import { type Offer, Rescue, showsOutage } from '../../shop/rescue.js';

const MARGIN_PX = 8;

/** Keeps the sticky banner from covering what the page scrolls to. Returns a function that stops. */
function scrollBelow(banner: HTMLElement): () => void {
  const { style } = document.documentElement;
  const observer = new ResizeObserver(() => {
    style.scrollPaddingTop = `${banner.offsetHeight + MARGIN_PX}px`;
  });
  observer.observe(banner);
  return () => {
    observer.disconnect();
    style.scrollPaddingTop = '';
  };
}

interface RescueProps {
  readonly client: PageClient;
  readonly onOutage: (lacksMajority: boolean) => void;
}

export function RescueView({ client, onOutage }: RescueProps) {
  const [offer, setOffer] = useState<Offer | null>(null);
  const rescue = useMemo(() => new Rescue(client, setOffer), [client]);
  const banner = useRef<HTMLElement>(null);
  useEffect(() => rescue.start(), [rescue]);
  useLayoutEffect(() => onOutage(showsOutage(offer)), [offer]);
  useLayoutEffect(
    () => (banner.current === null ? undefined : scrollBelow(banner.current)),
    [offer === null],
  );
  if (offer === null) return null;
  return (
    <section
      ref={banner}
      class={offer.isResult ? 'card rescue over' : 'card rescue'}
      aria-label="Lost majority"
    >
      <p role="alert">{offer.text}</p>
      <div class="buttons">
        {offer.choices.map(([choice, label]) => (
          <button
            key={choice}
            type="button"
            class={choice === 'restart' ? 'main' : ''}
            onClick={() => void rescue.choose(choice)}
          >
            {label}
          </button>
        ))}
      </div>
    </section>
  );
}
