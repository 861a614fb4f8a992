/**
 * Forced recovery (rule F). The cluster cannot verify that the lost replicas are dead, so it trusts
 * the operator.
 */

import { compareNames } from '../../../base/ids.js';
import { printable } from '../../../base/text/printable.js';
import { flag, toggle, usageError } from '../../../platform/flags/options.js';
import { listOf, processName } from '../../../platform/flags/values.js';
import { command, JSON_OUTPUT } from '../../cli/command.js';
import { changeMembers, CLUSTER } from '../../cli/reach.js';

/** An invalid recovery is refused at once. One that is unanswered after this time has begun. */
const UNDER_WAY_MS = 1000;

/** 36^20 possible ids make a collision practically impossible. */
const PLAN_ID_LENGTH = 20;

export const recoverCommand = command({
  about: 'resumes a cluster that has lost a majority of its replicas for good',
  notes: ['If a majority is left, use "hearsay retire" on each dead replica instead.'],
  options: {
    force: toggle('--force', 'accept the loss of updates that only the lost replicas held'),
    survivors: flag(
      '--survivors NAME,…',
      'the remaining replicas; the first continues and the others rejoin it',
      listOf(processName),
    ).default([]),
    lost: flag(
      '--lost NAME,…',
      'all other replicas; never restart them with their old data',
      listOf(processName),
    ).default([]),
    abort: flag('--abort PLAN', 'cancel an unfinished recovery').default(null),
    cluster: CLUSTER,
    json: JSON_OUTPUT,
  },

  check({ force, survivors, lost, abort }) {
    if (abort !== null) return;
    if (!force) {
      throw usageError(
        'updates that only the lost replicas held will be lost: confirm with --force',
      );
    }
    if (survivors.length === 0) throw usageError('recover needs --survivors NAME,…');
    if (lost.length === 0) throw usageError('recover needs --lost NAME,…');
  },

  run({ abort, survivors, lost, cluster, json }, surroundings) {
    const plan = abort ?? surroundings.random.nonce(PLAN_ID_LENGTH);
    const say = (line: string): void =>
      void surroundings.stderr.write(`${printable(`recovery ${plan}${line}`)}\n`);
    return changeMembers({ cluster, json }, surroundings, async (client) => {
      if (abort !== null) return client.recover({ plan, survivors, lost: [], abort: true });
      const asked = client.recover({ plan, survivors, lost, abort: false });
      const underWay = surroundings.scheduler.after(UNDER_WAY_MS, () =>
        say(` is under way; to end it: hearsay recover --abort ${plan}`),
      );
      const done = await asked.finally(() => underWay.cancel());
      const go = survivors.length > 1 ? 'go' : 'goes';
      say(
        `: ${inOrder(survivors)} ${go} on without ${inOrder(lost)}; updates that only the lost replicas held are gone`,
      );
      return done;
    });
  },
});

const inOrder = (names: readonly string[]): string => names.toSorted(compareNames).join(', ');
