/** Draws the shop: menu, checkout, orders and the user's details. */

import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useReducer, useRef } from 'preact/hooks';
import type { ArgumentIssue, PageClient } from '../../../browser.js';
import type { Bill, Details } from '../../shop/answers.js';
import {
  billOf,
  cancelQuestion,
  cartLines,
  checkoutOf,
  chosenDelivery,
  dishCount,
  INVALID_TIP,
  locationText,
  maySend,
  needsAddress,
  noticeOf,
  orderFacts,
  quantityOf,
  readTip,
  shortagesOf,
  withQuantity,
} from '../../shop/model.js';
import { pounds, priceText } from '../../shop/money.js';
import { ShopDriver } from './shop-driver.js';
import { useStored } from './use-stored.js';

interface ShopProps {
  readonly client: PageClient;
  readonly lacksMajority: boolean;
  /** A hidden shop asks nothing, but still takes the reply to its order. */
  readonly isHidden: boolean;
}

export function ShopView({ client, lacksMajority, isHidden }: ShopProps) {
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const driver = useMemo(() => new ShopDriver(client, () => redraw(null)), [client]);
  useEffect(() => (isHidden ? undefined : driver.start()), [driver, isHidden]);
  useEffect(() => driver.noteMajority(lacksMajority), [driver, lacksMajority]);
  const { answers, isNoticeAtDetails } = driver.shop;
  // Each field follows the saved details until the user types in it.
  const [typed, setTyped] = useStored<Partial<Texts>>(`details ${client.user}`);
  const latest = useRef(typed);
  latest.current = typed;
  if (isHidden) return null;
  const saved = answers.details ? pick(answers.details) : NO_TEXTS;
  const texts = { ...saved, ...typed };
  const save = async (): Promise<void> => {
    if ((await driver.send({ kind: 'register' }, texts)) && latest.current === typed)
      setTyped(null);
  };
  return (
    <div class="shop">
      <MenuView driver={driver} />
      <div class="side">
        <CheckoutView
          driver={driver}
          isUnsaved={FIELDS.some(([name]) => texts[name] !== saved[name])}
        />
        <DetailsView
          texts={texts}
          maySave={maySend(driver.shop, { kind: 'register' })}
          issues={driver.shop.issues}
          onInput={(change) => {
            setTyped({ ...typed, ...change });
            driver.editDetails(Object.keys(change));
          }}
          onSave={save}
        >
          {answers.details && answers.details.postcode === texts.postcode ? (
            <p class="hint location">
              {answers.details.postcode}: {locationText(answers.details)}
            </p>
          ) : null}
          {isNoticeAtDetails ? <NoticeView driver={driver} /> : null}
        </DetailsView>
        <OrdersView driver={driver} />
      </div>
    </div>
  );
}

function MenuView({ driver }: { driver: ShopDriver }) {
  const { shop } = driver;
  const { answers, cart } = shop;
  const menu = answers.menu ?? [];
  const courses = [...new Set(menu.map(({ course }) => course))];
  const bill = billOf(shop);
  const total = bill === null ? '' : `, ${pounds(bill.total)}`;
  return (
    <section class="card menu" aria-label="Menu">
      <header>
        <h2>Menu</h2>
        <p class="hint">{answers.motd ?? ''}</p>
      </header>
      {courses.map((course) => (
        <div class="course">
          <h3>{course}</h3>
          <ul>
            {menu
              .filter((dish) => dish.course === course)
              .map(({ item, name, about, price, stock }) => (
                <li key={item} class={stock === 0 ? 'gone' : ''}>
                  <div>
                    <b>{name}</b>
                    <small>{about ?? ''}</small>
                  </div>
                  <span class="price">{pounds(price)}</span>
                  <small class="stock">{stock === 0 ? 'sold out' : `${stock} left`}</small>
                  <Quantity
                    name={name}
                    quantity={quantityOf(shop, item)}
                    stock={stock}
                    onChange={(quantity) =>
                      driver.changeOrder({ cart: withQuantity(cart, item, quantity) })
                    }
                  />
                </li>
              ))}
          </ul>
        </div>
      ))}
      <a class="to-cart" href="#order">
        {cart.size === 0
          ? 'Go to the cart and your orders'
          : `${dishCount(cart.values())}${total}: go to the cart`}
      </a>
    </section>
  );
}

function CheckoutView({ driver, isUnsaved }: { driver: ShopDriver; isUnsaved: boolean }) {
  const { shop } = driver;
  const { cart } = shop;
  const { deliveries = [], cost } = shop.answers;
  const delivery = chosenDelivery(shop);
  const bill = billOf(shop);
  const checkout = checkoutOf(shop);
  const recipient = delivery !== null && needsAddress(delivery) ? shop.answers.details : null;
  const awaitsSave = isUnsaved && recipient != null;
  return (
    <section class="card cart" id="order" aria-label="Cart">
      <header>
        <h2>Cart</h2>
      </header>
      <DoubtView driver={driver} />
      {shop.isNoticeAtDetails ? null : <NoticeView driver={driver} />}
      {cart.size === 0 ? (
        <p class="hint">Add a dish from the menu.</p>
      ) : (
        <form
          onSubmit={(event) => {
            event.preventDefault();
            if (checkout.kind === 'ready' && !awaitsSave)
              void driver.send(checkout.update, checkout.args);
          }}
        >
          <table>
            {cartLines(shop).map(({ dish: { item, name, price }, quantity }) => (
              <tr key={item}>
                <td>
                  {quantity} × {name}
                </td>
                <td>{pounds(price * quantity)}</td>
              </tr>
            ))}
            {extrasOf(cost).map(([name, pence]) => (
              <tr key={name}>
                <td>{name}</td>
                <td>{pounds(pence)}</td>
              </tr>
            ))}
          </table>
          {cost && shortagesOf(cost).map((shortage) => <p class="problem">{shortage}.</p>)}
          <label>
            Delivery
            <select
              value={delivery?.delivery ?? ''}
              onChange={(event) => driver.changeOrder({ delivery: event.currentTarget.value })}
            >
              {deliveries.map(({ delivery: name, price, minutes }) => (
                <option value={name}>
                  {name}: {priceText(price)}, {minutes} min
                </option>
              ))}
            </select>
          </label>
          <label>
            Tip in pounds
            <input
              inputMode="decimal"
              value={shop.tipText}
              placeholder="like 1.50"
              aria-invalid={shop.tip === null}
              onInput={({ currentTarget: { value } }) =>
                driver.changeOrder({ tipText: value, tip: readTip(value) })
              }
            />
          </label>
          <p class="hint">{delivery?.about}</p>
          {checkout.kind === 'invalid-tip' ? <p class="problem">{INVALID_TIP}</p> : null}
          {checkout.kind === 'no-address' ? (
            <p class="problem">
              Delivery needs an address. Save your details below, or choose collect.
            </p>
          ) : null}
          {awaitsSave ? (
            <p class="problem">Your details have changed. Save them below before you order.</p>
          ) : null}
          {recipient == null || awaitsSave ? null : (
            <p>
              To{' '}
              <b>
                {recipient.first} {recipient.last}
              </b>
              , {recipient.address}, {recipient.postcode}
            </p>
          )}
          <button type="submit" class="main" disabled={checkout.kind !== 'ready' || awaitsSave}>
            Order{bill === null ? '' : ` for ${pounds(bill.total)}`}
          </button>
        </form>
      )}
    </section>
  );
}

/** Lists what the total has besides the dishes. */
function extrasOf(bill: Bill | undefined): (readonly [name: string, pence: number])[] {
  const extras = [
    ['Delivery', bill?.delivery.price ?? 0],
    ['Tip', bill?.tip ?? 0],
  ] as const;
  return extras.filter(([, pence]) => pence > 0);
}

function OrdersView({ driver }: { driver: ShopDriver }) {
  const { orders } = driver.shop.answers;
  return (
    <section class="card orders" aria-label="Order history">
      <header>
        <h2>Order history</h2>
        <div class="buttons">
          <button type="button" onClick={() => driver.reload()}>
            Reload
          </button>
        </div>
      </header>
      {orders?.length === 0 ? <p class="hint">None yet.</p> : null}
      <ul>
        {orders?.map(({ orderId, status, items: dishes, delivery, tip, total, ...stored }) => (
          <li key={orderId} class={status === 'cancelled' ? 'gone' : ''}>
            <div>
              <b>Order {orderId}</b> {status}
              <small>
                {dishes.map(({ name, quantity }) => `${quantity} × ${name}`).join(', ')}
                {tip > 0 ? `, and a tip of ${pounds(tip)}` : ''}
              </small>
              <small>{[delivery.delivery, ...orderFacts(stored)].join(' · ')}</small>
            </div>
            <span class="price">{pounds(total)}</span>
            {status === 'placed' ? (
              <button
                type="button"
                disabled={driver.shop.sent !== null}
                onClick={() => {
                  if (!confirm(cancelQuestion({ orderId, total }))) return;
                  void driver.send({ kind: 'cancel', orderId }, { orderId });
                }}
              >
                Cancel
              </button>
            ) : null}
          </li>
        ))}
      </ul>
    </section>
  );
}

function DoubtView({ driver }: { driver: ShopDriver }) {
  const { doubt } = driver.shop;
  const group = useRef<HTMLDivElement>(null);
  useEffect(() => {
    group.current?.scrollIntoView({ block: 'nearest' });
  }, [doubt]);
  if (doubt === null) return null;
  return (
    <div class="buttons doubt" ref={group}>
      <p class="problem" role="status">
        {doubt}
      </p>
      <button type="button" onClick={() => driver.endDoubt(true)}>
        It was placed: empty the cart
      </button>
      <button type="button" onClick={() => driver.endDoubt(false)}>
        It was not placed
      </button>
    </div>
  );
}

function NoticeView({ driver }: { driver: ShopDriver }) {
  const notice = noticeOf(driver.shop);
  const paragraph = useRef<HTMLParagraphElement>(null);
  // On a phone, the button that has caused the notice can be a screen away.
  useEffect(() => {
    if (notice?.question === undefined) paragraph.current?.scrollIntoView({ block: 'nearest' });
  }, [driver.shop.notice, driver.shop.sent?.id]);
  // An update disables or removes its button, so the keyboard continues at the notice.
  useLayoutEffect(() => {
    const { sent } = driver.shop;
    if (sent !== null && sent.kind !== 'register')
      paragraph.current?.focus({ preventScroll: true });
  }, [driver.shop.sent?.id]);
  if (notice === null) return null;
  const resultClass = notice.role === 'good' ? 'good' : 'problem';
  return (
    <p
      ref={paragraph}
      class={driver.shop.sent === null ? resultClass : 'hint'}
      role="status"
      tabIndex={-1}
    >
      {notice.text}
    </p>
  );
}

function Quantity({
  name,
  quantity,
  stock,
  onChange,
}: {
  name: string;
  quantity: number;
  stock: number;
  onChange: (quantity: number) => void;
}) {
  const adder = useRef<HTMLButtonElement>(null);
  const wantsFocus = useRef(false);
  // The first and the last portion replace the button that has the focus.
  const replaceButtons = (changed: number): void => {
    wantsFocus.current = true;
    onChange(changed);
  };
  useLayoutEffect(() => {
    if (wantsFocus.current) adder.current?.focus({ preventScroll: true });
    wantsFocus.current = false;
  }, [quantity]);
  if (quantity === 0) {
    return (
      <button
        ref={adder}
        type="button"
        disabled={stock === 0}
        aria-label={`Add ${name}`}
        onClick={() => replaceButtons(1)}
      >
        Add
      </button>
    );
  }
  return (
    <span class="quantity">
      <button
        type="button"
        data-repeats
        aria-label={`One ${name} less`}
        onClick={() => (quantity === 1 ? replaceButtons(0) : onChange(quantity - 1))}
      >
        −
      </button>
      <b>{quantity}</b>
      <button
        ref={adder}
        type="button"
        data-repeats
        aria-label={`One ${name} more`}
        onClick={() => onChange(quantity + 1)}
      >
        +
      </button>
    </span>
  );
}

const FIELDS = [
  ['first', 'First name', 'given-name'],
  ['last', 'Last name', 'family-name'],
  ['phone', 'Phone', 'tel'],
  ['postcode', 'Postcode', 'postal-code'],
  ['address', 'Address', 'street-address'],
] as const;

type Texts = Readonly<Record<(typeof FIELDS)[number][0], string>>;

const NO_TEXTS: Texts = { first: '', last: '', phone: '', postcode: '', address: '' };

function DetailsView({
  texts,
  issues,
  maySave,
  onInput,
  onSave,
  children,
}: {
  texts: Texts;
  issues: readonly ArgumentIssue[];
  maySave: boolean;
  onInput: (change: Partial<Texts>) => void;
  onSave: () => Promise<void>;
  /** The saved location, and the result of saving. */
  children: ComponentChildren;
}) {
  return (
    <section class="card details" aria-label="Your details">
      <header>
        <h2>Your details</h2>
      </header>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          void onSave();
        }}
      >
        {FIELDS.map(([name, label, autocomplete]) => (
          <label>
            {label}
            <input
              name={name}
              autocomplete={autocomplete}
              required
              aria-invalid={issues.some(({ path }) => path[0] === name)}
              value={texts[name]}
              onInput={(event) => onInput({ [name]: event.currentTarget.value })}
            />
          </label>
        ))}
        <button type="submit" disabled={!maySave}>
          Save
        </button>
      </form>
      {children}
    </section>
  );
}

const pick = ({ first, last, phone, postcode, address }: Details) => ({
  first,
  last,
  phone,
  postcode,
  address,
});
