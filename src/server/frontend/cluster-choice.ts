/**
 * The cluster that a front end serves, where it was told addresses and not which cluster is there: the one
 * that all who answer belong to. While they belong to two it serves neither, and says so.
 */

import type { Discovery } from '../../ports/discovery.js';
import type { EventSink } from '../../ports/event-sink.js';
import { type SurveyAsker, surveyClusters } from '../shared/survey.js';

/** Between two looks while there are two. */
const LOOK_AGAIN_MS = 1000;

export interface ClusterChoiceInit {
  readonly asker: SurveyAsker;
  readonly discovery: Discovery;
  readonly say: EventSink['say'];
  /** There is one cluster; null: nobody is there who says. */
  readonly onChosen: (clusterId: string | null) => void;
}

export class ClusterChoice {
  readonly #init: ClusterChoiceInit;
  #isLooking = false;
  #isStopped = false;
  /** In words, while there are two clusters. */
  conflict: string | null = null;

  constructor(init: ClusterChoiceInit) {
    this.#init = init;
  }

  /** More than one address is known, so more than one cluster may be there. */
  get isOpen(): boolean {
    return this.#init.discovery.addresses().length > 1;
  }

  /** Looks until there is one cluster, or nobody who answers; once at a time. */
  async look(): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    const { asker, discovery, say, onChosen } = this.#init;
    while (!this.#isStopped) {
      const found = await surveyClusters(asker, discovery.addresses());
      if (this.#isStopped) return;
      if (found.kind !== 'several') {
        this.#isLooking = false;
        this.conflict = null;
        return onChosen(found.kind === 'one' ? found.clusterId : null);
      }
      const remedy = 'end one of them, or name the right one with --cluster-id';
      const words = `there are two clusters at the addresses given, ${found.words}: ${remedy}`;
      if (this.conflict !== words) say('error', `serves nobody: ${words}`);
      this.conflict = words;
      await new Promise<void>((resolve) => {
        asker.scheduler.after(LOOK_AGAIN_MS, resolve);
      });
    }
  }

  stop(): void {
    this.#isStopped = true;
  }
}
