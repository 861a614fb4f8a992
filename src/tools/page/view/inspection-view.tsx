/** Shows the inside of one replica, with one column for each origin. It needs inspection-view.css. */

import type { Inspection } from '../../../base/inspection.js';
import {
  type InspectionRow,
  labelOf,
  omissionNote,
  sectionsOf,
} from '../../../client/status/inspection-notes.js';

export function InspectionView({ inspection }: { inspection: Inspection }) {
  const { name, origins } = inspection;
  const omission = omissionNote(inspection);
  return (
    <section class="inspection" aria-label={`Inside ${name}`} tabIndex={0}>
      <table>
        <thead>
          <tr>
            <th scope="col">{name}</th>
            {origins.map((origin) => (
              <th key={origin} scope="col" title={origin}>
                {labelOf(inspection, origin)
                  .split(/(?=~)/)
                  .map((line) => (
                    <span>{line}</span>
                  ))}
              </th>
            ))}
          </tr>
        </thead>
        {sectionsOf(inspection).map(({ heading, rows }) => (
          <tbody>
            {heading === null ? null : (
              <tr class="heading">
                <th scope="rowgroup" colSpan={origins.length + 1}>
                  <p>{heading}</p>
                </th>
              </tr>
            )}
            {rows.map((row) => (
              <Row row={row} />
            ))}
          </tbody>
        ))}
      </table>
      {omission === null ? null : <p>{omission}</p>}
    </section>
  );
}

function Row({ row: { title, counts, unmet, call, status, note } }: { row: InspectionRow }) {
  return (
    <>
      <tr class={status === null ? '' : 'dependent'}>
        <th scope="row">
          {status === null ? (
            title
          ) : (
            <>
              <b>{title}</b> <span>depends on</span>
            </>
          )}
        </th>
        {counts.map((count, column) => (
          <td class={count === 0 ? 'zero' : ''}>
            {unmet.includes(column) ? <mark>{count}</mark> : count}
          </td>
        ))}
      </tr>
      {status === null ? null : (
        <tr data-status={status}>
          <td colSpan={counts.length + 1}>
            <p>
              {call === null ? null : <code title={call}>{call}</code>}
              <em>{note}</em>
            </p>
          </td>
        </tr>
      )}
    </>
  );
}
