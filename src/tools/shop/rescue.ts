/**
 * Offers the two ways out when a majority of the replicas is dead under `hearsay up`: restart them, or continue with the
 * survivors (rule F). The page and the terminal show the same offer.
 */

import { HearsayError, thrownText } from '../../base/errors.js';
import { isSame } from '../../base/json/same-values.js';
import type { ClusterStatus, Disturbed, PageClient } from '../../client/api.js';

const LOOK_MS = 1500;

export interface Outage {
  readonly survivors: readonly string[];
  readonly lost: readonly string[];
  /** The lost replicas that the launcher can start or resume. */
  readonly held: Disturbed['held'];
}

export type Choice = 'restart' | 'continue' | 'confirm' | 'back' | 'close';

export interface Offer {
  readonly text: string;
  /** The outage is over, and the text reports how it has ended. */
  readonly isResult?: true;
  readonly choices: readonly (readonly [choice: Choice, label: string])[];
}

/**
 * Returns null while a majority lives, or may return unaided. A replica that is only cut off may still take orders, so
 * the launcher must know that every missing replica is down. A replica that has restarted without its data is lost too.
 */
export function outageOf({ members, branch }: ClusterStatus, { held }: Disturbed): Outage | null {
  const silent = members.filter(({ status }) => status.value === 'UNREACHABLE');
  const lost = members
    .filter((each) => silent.includes(each) || each.isMember === false)
    .map(({ name }) => name);
  const survivors = members.map(({ name }) => name).filter((name) => !lost.includes(name));
  if (branch !== undefined || lost.length === 0 || survivors.length > lost.length) return null;
  if (silent.some(({ name }) => held[name] === undefined)) return null;
  const down = Object.entries(held).filter(([name]) => lost.includes(name));
  return { survivors, lost, held: Object.fromEntries(down) };
}

const joined = (names: readonly string[]): string => new Intl.ListFormat('en-GB').format(names);

function firstOffer({ survivors, lost, held }: Outage): Offer {
  const down = Object.keys(held);
  return {
    text: `Orders need a majority of the replicas, but ${joined(lost)} ${lost.length === 1 ? 'is' : 'are'} down.`,
    choices: [
      ...(down.length > 0 ? [['restart', `Restart ${joined(down)}`] as const] : []),
      ...(survivors.length > 0
        ? [['continue', `Continue with ${joined(survivors)} …`] as const]
        : []),
    ],
  };
}

const question = ({ survivors, lost }: Outage): Offer => ({
  text:
    `Orders and details that only ${joined(lost)} stored will be lost for good, even if they were confirmed. ` +
    `The shop keeps all that is on ${joined(survivors)}.`,
  choices: [
    ['back', 'Back'],
    ['confirm', 'Accept the loss and continue'],
  ],
});

const result = ({ survivors, lost }: Outage): Offer => ({
  text:
    `The shop continues with ${joined(survivors)}, and takes orders again. ` +
    `${joined(lost)} ${lost.length === 1 ? 'is' : 'are'} gone for good. Check your orders and details.`,
  isResult: true,
  choices: [['close', 'Close']],
});

/** Whether an offer, or the work on its answer, shows that no order can succeed. */
export const showsOutage = (offer: Offer | null): boolean =>
  offer !== null && offer.isResult !== true;

type RescueClient = Pick<PageClient, 'control' | 'status' | 'recover'>;

export class Rescue {
  readonly #client: RescueClient;
  readonly #onOffer: (offer: Offer | null) => void;
  #outage: Outage | null = null;
  #offer: Offer | null = null;
  #isBusy = false;
  /** Counts the restarts and recoveries. A look that began before one of them is outdated. */
  #changes = 0;
  #isStopped = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(client: RescueClient, onOffer: (offer: Offer | null) => void) {
    this.#client = client;
    this.#onOffer = onOffer;
  }

  /** Watches the cluster. Returns a function that stops. */
  start(): () => void {
    void this.#watch();
    return () => {
      this.#isStopped = true;
      clearTimeout(this.#timer);
    };
  }

  /** Ignores a choice that is not on offer. */
  async choose(choice: Choice): Promise<void> {
    const outage = this.#outage;
    if (!this.#offer?.choices.some(([offered]) => offered === choice)) return;
    if (choice === 'close' || outage === null) return this.#show(null);
    if (choice === 'continue') return this.#show(question(outage));
    if (choice === 'back') return this.#show(firstOffer(outage));
    this.#isBusy = true;
    this.#show({ text: choice === 'restart' ? 'Restarting …' : 'Recovering …', choices: [] });
    try {
      // The user has agreed to this loss only. A replica may have returned since.
      const isCurrent = isSame(await this.#look(), outage);
      if (isCurrent) await (choice === 'restart' ? this.#restart(outage) : this.#recover(outage));
      this.#outage = null;
      this.#changes++;
      this.#show(isCurrent && choice === 'confirm' ? result(outage) : null);
    } catch (error) {
      this.#show({ ...firstOffer(outage), text: `That failed: ${thrownText(error)}` });
    }
    this.#isBusy = false;
  }

  async #restart({ held }: Outage): Promise<void> {
    for (const [name, how] of Object.entries(held))
      await this.#client.control(name, how === 'pause' ? 'resume' : 'start');
  }

  async #recover({ survivors, lost }: Outage): Promise<void> {
    const plan = crypto.getRandomValues(new Uint32Array(2)).join('');
    await this.#client.recover({ plan, survivors, lost });
  }

  async #watch(): Promise<void> {
    try {
      const changes = this.#changes;
      const outage = await this.#look();
      if (!this.#isBusy && changes === this.#changes && !isSame(outage, this.#outage))
        this.#enter(outage);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      // No launcher runs this cluster, or the user is no administrator.
      if (error.code === 'INVALID' || error.code === 'UNAUTHORIZED') return;
    }
    if (!this.#isStopped) this.#timer = setTimeout(() => void this.#watch(), LOOK_MS);
  }

  async #look(): Promise<Outage | null> {
    const disturbed = await this.#client.control('rm-1', 'look');
    return outageOf(await this.#client.status(), disturbed);
  }

  #enter(outage: Outage | null): void {
    this.#outage = outage;
    this.#show(outage && firstOffer(outage));
  }

  #show(offer: Offer | null): void {
    this.#offer = offer;
    if (!this.#isStopped) this.#onOffer(offer);
  }
}
