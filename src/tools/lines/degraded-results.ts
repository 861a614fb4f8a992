/** Warns about results that are weaker than usual because replicas are missing, once for each run of such results. */

import { HearsayError } from '../../base/errors.js';
import type {
  BackupClient,
  Client,
  ClientOptions,
  QueryResult,
  UpdateResult,
} from '../../client/api.js';

const STALE =
  'warning: too few replicas answered, so answers may lack acknowledged updates; "hearsay query --consistency fresh" fails instead';
const SINGLE_COPY =
  'warning: only one replica has confirmed the update, so losing its disk may lose the update; "hearsay status" shows the others';

/** At a branch, one copy and causal answers are normal (rule K4). */
type AnyClient = Client & Pick<BackupClient, 'isAtBranch'>;

export class DegradedResults {
  readonly #client: AnyClient;
  readonly #warn: (line: string) => void;
  readonly #expectsFresh: boolean;
  readonly #expectedCopies: number;
  #wasStale = false;
  #wasSingleCopy = false;

  constructor(
    client: AnyClient,
    warn: (line: string) => void,
    consistency: ClientOptions['consistency'] = 'auto',
    copies = 2,
  ) {
    this.#client = client;
    this.#warn = warn;
    this.#expectsFresh = consistency !== 'causal';
    this.#expectedCopies = copies;
  }

  noteAnswer({ guarantee }: QueryResult): void {
    const isStale = this.#expectsFresh && guarantee !== 'fresh' && this.#client.isAtBranch !== true;
    if (isStale && !this.#wasStale) this.#warn(STALE);
    this.#wasStale = isStale;
  }

  async noteUpdate({ copies }: UpdateResult): Promise<void> {
    const isSingleCopy = copies < this.#expectedCopies && this.#client.isAtBranch !== true;
    if (isSingleCopy && !this.#wasSingleCopy && !(await this.#hasOneMember()))
      this.#warn(SINGLE_COPY);
    this.#wasSingleCopy = isSingleCopy;
  }

  async #hasOneMember(): Promise<boolean> {
    try {
      return (await this.#client.status()).members.length === 1;
    } catch (error) {
      // The update has succeeded, so a failed status request must not fail it.
      if (error instanceof HearsayError) return false;
      throw error;
    }
  }
}
