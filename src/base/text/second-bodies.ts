/** Words a second body of one call (rule A6), for a replica's log and for `hearsay status`. */

export interface SecondBody {
  /** The update id, `session:n`. */
  readonly id: string;
  readonly operation: string;
  /** The body has recorded writes, so its call's additions count once. */
  readonly isRecorded: boolean;
}

export const secondBodyText = ({ id, operation, isRecorded }: SecondBody): string =>
  `update ${id} (${operation}) has a second body, ` +
  (isRecorded ? 'which leaves a second row if its keys differ' : 'and may have taken effect twice');

export const SECOND_BODY_REMEDY =
  'a retry has met another build, another time zone or a site that was cut off, or a client has reused an id: check the rows of that update. ' +
  'Counters count such a call once';
