/** Shows timestamps as rows of one table, so that a reader can compare them column by column. */

import { labelOf } from '../../../src/client/status/inspection-notes.js';
import type { Vector } from '../notation.js';
import type { Scene } from '../scene.js';

export function VectorsView({ scene, vectors }: { scene: Scene; vectors: readonly Vector[] }) {
  if (vectors.length === 0) return null;
  return (
    <div class="vectors">
      <table>
        <thead>
          <tr>
            <td />
            {scene.origins.map((origin) => (
              <th scope="col">{labelOf(scene, origin).replace('~', '\n~')}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {vectors.map(({ title, counts, marked }) => (
            <tr>
              <th scope="row">{title}</th>
              {counts.map((count, column) => (
                <td class={count === 0 ? 'zero' : ''}>
                  {marked.includes(column) ? <mark>{count}</mark> : count}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
