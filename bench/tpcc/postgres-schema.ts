/** TPC-C in PostgreSQL: the same tables and rows, and one stored function for each transaction. */

import type pg from 'pg';
import { firstRows } from './first-rows.js';
import { type Column, type Row, TABLES } from './tables.js';

const BATCH_ROWS = 5000;

/** Each function takes and returns JSON, as an operation of the service does. */
const FUNCTIONS = `
CREATE FUNCTION customer_of(pw int, pd int, a jsonb) RETURNS int LANGUAGE plpgsql STABLE AS $$
DECLARE named int[];
BEGIN
  IF a ? 'c' THEN RETURN a->>'c'; END IF;
  named := ARRAY(SELECT c FROM customer WHERE w = pw AND d = pd AND last = a->>'last' ORDER BY first, c);
  RETURN named[(cardinality(named) + 1) / 2];
END $$;

CREATE FUNCTION newOrder(a jsonb) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE pw int := a->>'w'; pd int := a->>'d'; pc int := a->>'c'; po int; pn int := 0; wtax int; dtax int; cents bigint := 0;
  buyer record; line record; it record; st record; shown jsonb[] := '{}';
BEGIN
  SELECT tax INTO wtax FROM warehouse WHERE w = pw;
  UPDATE district SET next_order = next_order + 1 WHERE w = pw AND d = pd RETURNING next_order - 1, tax INTO po, dtax;
  SELECT discount, last, credit INTO buyer FROM customer WHERE w = pw AND d = pd AND c = pc;
  INSERT INTO orders VALUES (pw, pd, po, pc, extract(epoch FROM now()) * 1000, NULL, jsonb_array_length(a->'lines'),
    (SELECT bool_and((each->>'supplier')::int = pw)::int FROM jsonb_array_elements(a->'lines') each));
  INSERT INTO new_order VALUES (pw, pd, po);
  FOR line IN SELECT * FROM jsonb_to_recordset(a->'lines') AS t(i int, supplier int, quantity int) LOOP
    pn := pn + 1;
    SELECT price, name, data INTO it FROM item WHERE i = line.i;
    IF NOT FOUND THEN RAISE 'no such item'; END IF;
    UPDATE stock SET quantity = quantity - line.quantity + CASE WHEN quantity - line.quantity < 10 THEN 91 ELSE 0 END,
      ytd = ytd + line.quantity, orders = orders + 1, remote = remote + (line.supplier <> pw)::int WHERE w = line.supplier AND i = line.i
      RETURNING quantity, data, (ARRAY[dist1, dist2, dist3, dist4, dist5, dist6, dist7, dist8, dist9, dist10])[pd] AS dist INTO st;
    INSERT INTO order_line VALUES (pw, pd, po, pn, line.i, line.supplier, NULL, line.quantity, line.quantity * it.price, st.dist);
    cents := cents + line.quantity * it.price;
    shown := shown || jsonb_build_object('name', it.name, 'left', st.quantity, 'isBrand', it.data LIKE '%ORIGINAL%' AND st.data LIKE '%ORIGINAL%', 'amount', line.quantity * it.price);
  END LOOP;
  RETURN jsonb_build_object('o', po, 'last', buyer.last, 'credit', buyer.credit, 'lines', shown, 'total', round(cents * (1 - buyer.discount / 1e4) * (1 + (wtax + dtax) / 1e4)));
END $$;

CREATE FUNCTION payment(a jsonb) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE pw int := a->>'w'; pd int := a->>'d'; pcw int := a->>'cw'; pcd int := a->>'cd'; paid int := a->>'amount';
  pc int := customer_of(pcw, pcd, a); wname text; dname text; payer record;
BEGIN
  UPDATE warehouse SET ytd = ytd + paid WHERE w = pw RETURNING name INTO wname;
  UPDATE district SET ytd = ytd + paid WHERE w = pw AND d = pd RETURNING name INTO dname;
  UPDATE customer SET balance = balance - paid, ytd = ytd + paid, payments = payments + 1,
    data = CASE WHEN credit = 'BC' THEN left(concat_ws(' ', pc, pcd, pcw, pd, pw, paid, data), 500) ELSE data END
    WHERE w = pcw AND d = pcd AND c = pc RETURNING c, first, last, credit, balance INTO payer;
  INSERT INTO history VALUES (gen_random_uuid(), pw, pd, pcw, pcd, pc, extract(epoch FROM now()) * 1000, paid, wname || '    ' || dname);
  RETURN to_jsonb(payer);
END $$;

CREATE FUNCTION delivery(a jsonb) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE pw int := a->>'w'; po int; pc int; cents bigint; done int[] := '{}';
BEGIN
  -- Deliveries of one warehouse take turns, so that each finds the oldest orders.
  PERFORM pg_advisory_xact_lock(pw);
  FOR pd IN 1..10 LOOP
    SELECT min(o) INTO po FROM new_order WHERE w = pw AND d = pd;
    CONTINUE WHEN po IS NULL;
    DELETE FROM new_order WHERE w = pw AND d = pd AND o = po;
    UPDATE orders SET carrier = (a->>'carrier')::int WHERE w = pw AND d = pd AND o = po RETURNING c INTO pc;
    WITH lines AS (UPDATE order_line SET delivered = extract(epoch FROM now()) * 1000 WHERE w = pw AND d = pd AND o = po RETURNING amount) SELECT sum(amount) INTO cents FROM lines;
    UPDATE customer SET balance = balance + cents, deliveries = deliveries + 1 WHERE w = pw AND d = pd AND c = pc;
    done := done || po;
  END LOOP;
  RETURN to_jsonb(done);
END $$;

CREATE FUNCTION orderStatus(a jsonb) RETURNS jsonb LANGUAGE plpgsql STABLE AS $$
DECLARE pw int := a->>'w'; pd int := a->>'d'; pc int := customer_of(pw, pd, a); buyer record; latest record;
BEGIN
  SELECT c, first, last, balance INTO buyer FROM customer WHERE w = pw AND d = pd AND c = pc;
  SELECT o, at, carrier INTO latest FROM orders WHERE w = pw AND d = pd AND c = pc ORDER BY o DESC LIMIT 1;
  RETURN to_jsonb(buyer) || to_jsonb(latest) || jsonb_build_object('lines',
    (SELECT jsonb_agg(l) FROM (SELECT i, supplier, quantity, amount, delivered FROM order_line WHERE w = pw AND d = pd AND o = latest.o ORDER BY n) l));
END $$;

CREATE FUNCTION stockLevel(a jsonb) RETURNS jsonb LANGUAGE plpgsql STABLE AS $$
DECLARE pw int := a->>'w'; pd int := a->>'d'; least_ int := a->>'threshold'; next_ int;
BEGIN
  SELECT next_order INTO next_ FROM district WHERE w = pw AND d = pd;
  RETURN to_jsonb((SELECT count(DISTINCT l.i) FROM order_line l WHERE l.w = pw AND l.d = pd AND l.o >= next_ - 20 AND l.o < next_
    AND (SELECT quantity FROM stock s WHERE s.w = pw AND s.i = l.i) < least_));
END $$;
`;

const typeOf = ({ name, isText }: Column): string =>
  isText ? 'text' : /^(?:at|since|delivered|ytd|balance)$/.test(name) ? 'bigint' : 'integer';

export async function fillPostgres(client: pg.Client): Promise<void> {
  for (const [table, { key, columns, indexes }] of Object.entries(TABLES)) {
    const typed = [...key, ...columns].map((column) => `${column.name} ${typeOf(column)}`);
    await client.query(
      `CREATE TABLE ${table} (${typed.join()}, PRIMARY KEY (${key.map(({ name }) => name).join()}))`,
    );
    for (const index of indexes) await client.query(`CREATE INDEX ON ${table} (${index.join()})`);
  }
  const batches = new Map(Object.keys(TABLES).map((table): [string, Row[]] => [table, []]));
  const insert = (table: string, rows: Row[]): Promise<unknown> =>
    client.query(`INSERT INTO ${table} SELECT * FROM json_populate_recordset(NULL::${table}, $1)`, [
      JSON.stringify(rows.splice(0)),
    ]);
  for (const [table, row] of firstRows()) {
    const rows = batches.get(table) ?? [];
    if (rows.push(row) === BATCH_ROWS) await insert(table, rows);
  }
  for (const [table, rows] of batches) await insert(table, rows);
  await client.query(FUNCTIONS);
  await client.query('VACUUM ANALYZE');
}
