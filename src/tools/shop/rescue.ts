/**
 * Offers the two ways out when a majority of the replicas is dead under `hearsay up`: restart them, or continue with the
 * survivors (rule F). The page and the terminal show the same offer.
 */

import { HearsayError, thrownText } from '../../base/errors.js';
import { isSame } from '../../base/json/same-values.js';
import type { ClusterStatus, Disturbed, MemberStatus, PageClient } from '../../client/api.js';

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

const isSilent = ({ status }: MemberStatus): boolean => status.value === 'UNREACHABLE';

/** Lists the missing members if they are too many for an order. Otherwise the list is empty. */
function lostMajorityIn({ members, branch }: ClusterStatus): string[] {
  const lost = members.filter((each) => isSilent(each) || each.isMember === false);
  return branch !== undefined || 2 * lost.length < members.length
    ? []
    : lost.map(({ name }) => name);
}

/**
 * Returns null while a majority lives, or may return unaided. A replica that is only cut off may still take orders, so
 * the launcher must know that every missing replica is down. A replica that has restarted without its data is lost too.
 */
export function outageOf(status: ClusterStatus, { held }: Disturbed): Outage | null {
  const { members } = status;
  const lost = lostMajorityIn(status);
  if (lost.length === 0) return null;
  if (members.some((each) => isSilent(each) && held[each.name] === undefined)) return null;
  const survivors = members.map(({ name }) => name).filter((name) => !lost.includes(name));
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

/** The launcher has started the replicas, but no majority answers yet. */
const RETURNING: Offer = { text: 'Waiting for the replicas to return …', choices: [] };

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

interface Finding {
  readonly outage: Outage | null;
  readonly hasMajority: boolean;
}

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
      const isCurrent = isSame((await this.#look()).outage, outage);
      if (isCurrent) await (choice === 'restart' ? this.#restart(outage) : this.#recover(outage));
      this.#outage = null;
      this.#changes++;
      this.#show(isCurrent && choice === 'confirm' ? result(outage) : RETURNING);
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
      const finding = await this.#look();
      if (!this.#isBusy && changes === this.#changes) this.#enter(finding);
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      // No launcher runs this cluster, or the user is no administrator.
      if (error.code === 'INVALID' || error.code === 'UNAUTHORIZED') return;
    }
    if (!this.#isStopped) this.#timer = setTimeout(() => void this.#watch(), LOOK_MS);
  }

  async #look(): Promise<Finding> {
    const disturbed = await this.#client.control('rm-1', 'look');
    const status = await this.#client.status();
    return {
      outage: outageOf(status, disturbed),
      hasMajority: lostMajorityIn(status).length === 0,
    };
  }

  #enter({ outage, hasMajority }: Finding): void {
    if (isSame(outage, this.#outage) && this.#offer !== RETURNING) return;
    this.#outage = outage;
    if (outage !== null) this.#show(firstOffer(outage));
    else this.#show(hasMajority ? null : RETURNING);
  }

  #show(offer: Offer | null): void {
    this.#offer = offer;
    if (!this.#isStopped) this.#onOffer(offer);
  }
}
