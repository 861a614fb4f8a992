/** Lists the updates that a test runs before their time, because it cannot wait for a week. */

import type { Service } from '../../engine/service/define.js';

export const scheduledUpdatesOf = ({ jobs }: Service): string[] =>
  [...(jobs?.targets ?? [])].flatMap(([name, { kind }]) => (kind === 'update' ? name : []));
