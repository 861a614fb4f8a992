/** The optimistic functions of the stores: `sold` belongs to the service till, and `list` to desk. */

export const optimistic = {
  sold: { sell: (sold, { id, by = 1 }, { query }) => (id === query.id ? sold + by : sold) },
  list: {
    like: (rows, { tenant, id }, { query }) =>
      rows.map((row) =>
        tenant === query.tenant && row.id === id ? { ...row, likes: row.likes + 1 } : row,
      ),
  },
};
