/**
 * Looks for a nearer front end while the client's own is distant (rule A20). A survey measures all candidates at once
 * over connections of its own, so requests neither wait for it nor distort it.
 */

import { NEAR_MS } from '../base/distance.js';
import type { Scheduler, TimerHandle } from '../platform/ports/scheduler.js';
import type { CloseReason, Transport } from '../platform/ports/transport.js';
import { type LinkId, Links } from '../platform/runtime/links.js';
import type { ClientHello, Hello } from '../wire/messages.js';

/** A client that ends sooner gains nothing from a move. */
const FIRST_SURVEY_MS = 250;
/** Later surveys bring a client home after a failover. */
const SURVEY_EVERY_MS = 30_000;
const SURVEY_LIMIT_MS = 3000;
const MOST_SURVEYED = 16;

const SURVEYED: CloseReason = { kind: 'normal', message: 'the round trip is measured' };

interface NearestFrontendInit {
  readonly scheduler: Scheduler;
  readonly transport: Transport;
  readonly hello: () => ClientHello;
  /** The addresses to which the client may move. */
  readonly candidates: () => readonly string[];
  /** Whether the sender of this hello can serve the session. */
  readonly canServe: (hello: Hello) => boolean;
  readonly onNearer: (address: string) => void;
}

export class NearestFrontend {
  readonly #init: NearestFrontendInit;
  /** Front ends that the client has lost since the last survey. The next survey skips them. */
  readonly #lost = new Set<string>();
  /** The wait for the next survey, or the survey under way. */
  #underWay: TimerHandle | null = null;

  constructor(init: NearestFrontendInit) {
    this.#init = init;
  }

  /** If the hello was answered quickly, no front end can be much nearer. */
  onUp(address: string, helloMs: number): void {
    if (helloMs > NEAR_MS) this.#surveyAfter(FIRST_SURVEY_MS, address);
  }

  onDown(address: string): void {
    this.stop();
    if (this.#lost.size < MOST_SURVEYED) this.#lost.add(address);
  }

  stop(): void {
    this.#underWay?.cancel();
  }

  #surveyAfter(delayMs: number, own: string): void {
    const { scheduler, candidates } = this.#init;
    this.#underWay = scheduler.after(delayMs, () => {
      const others = candidates().filter((address) => address !== own && !this.#lost.has(address));
      this.#lost.clear();
      if (others.length === 0) return this.#surveyAfter(SURVEY_EVERY_MS, own);
      this.#underWay = survey(this.#init, own, others.slice(0, MOST_SURVEYED), (found) =>
        this.#choose(own, found),
      );
    });
  }

  #choose(own: string, roundTripsMs: ReadonlyMap<string, number>): void {
    const ownMs = roundTripsMs.get(own);
    if (ownMs !== undefined && ownMs <= NEAR_MS) return;
    this.#surveyAfter(SURVEY_EVERY_MS, own);
    const [nearest] = [...roundTripsMs].sort(([, one], [, other]) => one - other);
    if (ownMs === undefined || nearest === undefined) return;
    const [address, nearestMs] = nearest;
    if (nearestMs + NEAR_MS < ownMs) this.#init.onNearer(address);
  }
}

/** Measures round trips by address. Ends once `own` is measured, because every nearer front end is done by then. */
function survey(
  { scheduler, transport, hello, canServe }: NearestFrontendInit,
  own: string,
  others: readonly string[],
  onEnd: (roundTripsMs: ReadonlyMap<string, number>) => void,
): TimerHandle {
  const addresses = new Map<LinkId, string>();
  const found = new Map<string, number>();
  let isOver = false;
  const cancel = (): void => {
    isOver = true;
    limit.cancel();
    for (const link of addresses.keys()) links.close(link, SURVEYED);
  };
  const end = (): void => {
    cancel();
    onEnd(found);
  };
  const limit = scheduler.after(SURVEY_LIMIT_MS, end);
  const links: Links = new Links({
    allowsRepeatedHello: true,
    onHello: (link, greeting) => {
      if (canServe(greeting)) links.measure(link);
      return null;
    },
    onMessage: () => {},
    onDirty: () => scheduler.soon(() => links.flush()),
    roundTrips: {
      nowMs: () => scheduler.monotonicMs(),
      onMeasured: (link, roundTripMs, isSettled) => {
        const address = addresses.get(link);
        if (isOver || address === undefined) return;
        found.set(address, roundTripMs);
        if (isSettled && address === own) end();
      },
    },
  });
  for (const address of [own, ...others]) {
    transport.dial(address).then(
      (connection) => {
        const link = links.add(connection);
        if (isOver) return links.close(link, SURVEYED);
        addresses.set(link, address);
        links.send(link, hello());
      },
      // An unreachable front end is no candidate.
      () => {},
    );
  }
  return { cancel };
}
