/** Shows the inside of one replica, with one column for each origin. It needs inspection-view.css. */

import type { Counts } from '../../../base/inspection.js';
import {
  type InspectionRow,
  type LabelledInspection,
  labelOf,
  omissionNote,
  sectionsOf,
} from '../../../client/status/inspection-notes.js';

interface InspectionProps {
  readonly inspection: LabelledInspection;
  /** The greatest count of each column among the replicas. The replica's smaller counts are marked. */
  readonly newest?: Counts;
}

export function InspectionView({ inspection, newest = [] }: InspectionProps) {
  const { name, origins } = inspection;
  const markBehind = (row: InspectionRow): InspectionRow => ({
    ...row,
    unmet: [...newest.keys()].filter((at) => (row.counts[at] ?? 0) < (newest[at] ?? 0)),
  });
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
              <Row row={heading === null ? markBehind(row) : row} />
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
