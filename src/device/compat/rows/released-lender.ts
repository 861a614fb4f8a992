/** Lends a group the rows that release 0.3.0 has stored for one of its scopes (rule A45). */

import type { ScopeLayouts } from '../../../base/rows/rows-query.js';
import type { Scope } from '../../../engine/for-devices.js';
import type { CachedAnswer } from '../../../offline/log/state.js';
import type { Step } from '../../storage/row-changes.js';
import { type LentLog, RowLog } from '../../storage/row-log.js';
import type { RowStorage } from '../../storage/row-storage.js';
import { type DeclaredScope, withShape } from './earlier-shapes.js';
import { namedImage, namedStep } from './positional-rows.js';

/** Returns null unless the page knows the shape in which that release has declared the scope. */
export function releasedLender(
  storage: RowStorage,
  name: string,
  scope: Scope,
  { args }: CachedAnswer,
): { readonly layouts: ScopeLayouts; openLog(): LentLog } | null {
  const declared = withShape(scope, String(args['shape']));
  if (declared === undefined) return null;
  return {
    layouts: { [declared.name]: declared.layout },
    openLog() {
      // That release has named the owner after its page's indexes, which a later page cannot know.
      const log = new RowLog(storage, name, () => storage.released.texts(name));
      return {
        readImage: () => log.readImage().then((image) => image && namedImage(image, declared)),
        path(from, to) {
          const steps = log.path(from, to);
          return steps && namedSteps(steps, declared);
        },
      };
    },
  };
}

function* namedSteps(steps: readonly Step[], scope: DeclaredScope): Generator<Step> {
  for (const step of steps) yield namedStep(step, scope);
}
