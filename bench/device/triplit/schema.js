/** The tracker's two tables, each with a rule that selects the user's workspace. */

import { Schema as S } from '@triplit/client';

const permissions = { member: { read: { filter: [['ws', '=', '$role.ws']] } } };

export const roles = { member: { match: { ws: '$ws' } } };

export const collections = S.Collections({
  issues: {
    schema: S.Schema({
      id: S.Id(),
      ws: S.String(),
      title: S.String(),
      status: S.String(),
      assignee: S.String(),
      body: S.String(),
      votes: S.Number(),
    }),
    permissions,
  },
  comments: {
    schema: S.Schema({ id: S.Id(), ws: S.String(), issue: S.String(), text: S.String() }),
    permissions,
  },
});
