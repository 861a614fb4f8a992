import { expect } from 'chai';
import type { OperationDescription } from '../../../src/base/operation-description.js';
import { rereadingOf } from '../../../src/tools/page/current-row.js';
import { type ChosenRow, updateFor } from '../../../src/tools/page/row-inputs.js';

const update = (name: string, names: string) =>
  ({
    name,
    kind: 'update',
    arguments: names.split(' ').map((each) => ({ name: each, required: true })),
  }) as unknown as OperationDescription;

const tables = Object.entries({
  customers: ['id', 'id name email'],
  invoices: ['id', 'id cents'],
  letters: ['id', 'id text'],
  lines: ['invoice_id line', 'invoice_id line name cents'],
  ratings: ['user film', 'user film stars'],
} as const).map(([name, [key, columns]]) => ({
  name,
  key: key.split(' '),
  columns: columns.split(' '),
  types: [],
}));

const operations = [
  update('removeCustomer', 'id'),
  update('saveCustomer', 'id name email'),
  update('saveInvoice', 'id cents copyTo'),
  update('addLine', 'invoiceId name cents'),
  update('renameLine', 'invoiceId line name'),
  update('rate', 'film stars'),
];

function rowOf(name: string, value: unknown = 1): ChosenRow {
  const table = tables.find((each) => each.name === name);
  const values = Object.fromEntries(table?.columns.map((column) => [column, value]) ?? []);
  return { values, tables, ...(table && { table }) };
}

const choice = (
  row: ChosenRow,
  chosen?: string,
  earlier: ChosenRow | null = null,
  more: OperationDescription[] = [],
) => updateFor(row, { operations: [...operations, ...more], user: 'ann', chosen, earlier });

describe('the update for a row', () => {
  it("takes the row's whole key, and fits no other table as well", () => {
    const names = ['customers', 'invoices', 'lines', 'letters'];
    expect(names.map((name) => choice(rowOf(name)))).to.deep.equal([
      'saveCustomer',
      'saveInvoice',
      'renameLine',
      null,
    ]);
  });

  it('leaves a tie to the user', () => {
    expect(
      choice(rowOf('customers'), undefined, null, [update('addCustomer', 'id name email')]),
    ).to.equal(null);
  });

  it("gets a key's user only from its caller", () => {
    expect(choice(rowOf('ratings', 'ann'))).to.equal('rate');
    expect(choice(rowOf('ratings', 'bob'), 'rate')).to.equal(null);
  });

  it("stays for the same table, but not for another table's row", () => {
    expect(choice(rowOf('customers', 2), 'removeCustomer', rowOf('customers'))).to.equal(
      'removeCustomer',
    );
    for (const earlier of [null, rowOf('customers')])
      expect(choice(rowOf('invoices'), 'saveCustomer', earlier)).to.equal('saveInvoice');
    expect(choice(rowOf('letters'), 'removeCustomer', rowOf('customers'))).to.equal(null);
  });

  it('needs all its arguments from a row whose key is unknown', () => {
    expect(choice({ values: rowOf('customers').values })).to.equal('saveCustomer');
    expect(choice({ values: rowOf('invoices').values })).to.equal(null);
  });

  it('reads the row again by its key', () => {
    expect(rereadingOf(rowOf('lines', "o'"))).to.include(
      `WHERE "invoice_id" = 'o''' AND "line" = 'o'''`,
    );
    expect(rereadingOf({ values: { id: 1 } })).to.equal(null);
  });
});
