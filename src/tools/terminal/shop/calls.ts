/** Drives the shop model for the terminal: sends its requests, applies the replies, and moves between pages. */

import { isSame } from '../../../base/json/same-values.js';
import type { Arguments } from '../../../wire/messages.js';
import { type Details, isPlaced, type Question } from '../../shop/answers.js';
import {
  cancelQuestion,
  checkoutOf,
  type Failure,
  finishQuery,
  finishUpdate,
  type Instructions,
  INVALID_TIP,
  isBillOutdated,
  maySend,
  noteMajority,
  type Notice,
  obstacleTo,
  questionOf,
  type Reply,
  type ShopUpdate,
  STALE_AFTER,
  startQuery,
  startUpdate,
  wasNotSent,
} from '../../shop/model.js';
import { type Offer, showsOutage } from '../../shop/rescue.js';
import { noteProblem, submit } from '../form.js';
import { andThen, call, callAndRecord, only, pairsOf, type Step } from '../request.js';
import { draftOf, type State } from '../state.js';
import { EMPTY_FIELD, textOf } from '../text-field.js';
import { chosenOrder, type Page, type Shop } from './shop.js';

const INSTRUCTIONS: Instructions = {
  reload: 'press r to reload',
  checkOrders: 'press 3 to check your orders',
};

/** The queries that each page needs. */
const QUESTIONS: Readonly<Record<Page, readonly Question[]>> = {
  menu: ['motd', 'menu'],
  checkout: ['deliveries', 'details', 'cost'],
  orders: ['orders'],
  details: ['details'],
};

export function withShop(state: State, change: Partial<Shop>): State {
  return state.shop === null ? state : { ...state, shop: { ...state.shop, ...change } };
}

export const withNotice = (state: State, role: Notice['role'], text: string): State =>
  withShop(state, { notice: { role, text } });

export const withOffer = (state: State, offer: Offer | null): State =>
  state.shop === null
    ? state
    : withShop(state, { offer, ...noteMajority(state.shop, showsOutage(offer)) });

/** Opens a page and reloads its data. */
export function goTo(state: State, page: Page): Step {
  return ask(withShop(state, { page, notice: null }), QUESTIONS[page]);
}

/** Loads the current page, and the data that a first order needs. */
export function askAll(state: State): Step {
  const page = state.shop?.page ?? 'menu';
  return ask(state, [
    ...new Set<Question>(['motd', 'menu', 'deliveries', 'details', ...QUESTIONS[page]]),
  ]);
}

export function ask(state: State, questions: readonly Question[]): Step {
  return questions.reduce<Step>(
    (step, question) => andThen(step, (before) => askOne(before, question)),
    only(state),
  );
}

function askOne(state: State, question: Question): Step {
  const { shop } = state;
  if (shop === null) return only(state);
  const { change, args } = startQuery(shop, question, state.nextId);
  const started = withShop(state, change);
  const operation = shop.operations[question];
  return args === null ? only(started) : call(started, operation, args);
}

/** Places the order, or tells the user what is missing. */
export function placeOrder(state: State, shop: Shop): Step {
  const checkout = checkoutOf(shop);
  switch (checkout.kind) {
    case 'ready':
      return send(state, shop, checkout.update, checkout.args);
    case 'busy':
      return only(state);
    case 'empty-cart':
      return only(
        withNotice(state, 'warning', 'The cart is empty: press 1 and add something to it.'),
      );
    case 'invalid-tip':
      return only(withNotice(state, 'bad', INVALID_TIP));
    case 'short':
      return only(
        withNotice(state, 'warning', `${checkout.shortages.join('; ')}. Press 1 to take fewer.`),
      );
    case 'no-price': {
      const text = 'The price is loading: press Enter again once you see it.';
      return ask(
        withNotice(state, 'warning', text),
        shop.asked.cost === undefined ? QUESTIONS.checkout : [],
      );
    }
    case 'address-loading': {
      const text = 'Your address is loading: press Enter again once you see it.';
      return ask(withNotice(state, 'warning', text), ['details']);
    }
    case 'no-address': {
      const text = 'Delivery needs an address. Fill in your details and press Enter.';
      return andThen(goTo(state, 'details'), (opened) => only(withNotice(opened, 'warning', text)));
    }
  }
}

/** Asks for confirmation at the first press, and cancels the order at the second. */
export function cancelOrder(state: State, shop: Shop): Step {
  const order = chosenOrder(shop);
  if (order === null || shop.sent !== null) return only(state);
  const { orderId } = order;
  if (shop.cancelling !== orderId) {
    const text = `${cancelQuestion(order)} Press x to confirm, or any other key to keep it.`;
    return only(withShop(withNotice(state, 'warning', text), { cancelling: orderId }));
  }
  return send(
    withShop(state, { cancelling: null }),
    shop,
    { kind: 'cancel', orderId },
    { orderId },
  );
}

/** Ends the question whether to cancel an order, if it is open. */
export function keepOrder(state: State): State {
  const orderId = state.shop?.cancelling ?? null;
  if (orderId === null) return state;
  return withShop(withNotice(state, 'good', `You keep order ${orderId}.`), { cancelling: null });
}

/** Submits the details form, or marks the missing field. */
export function saveDetails(state: State, shop: Shop): Step {
  if (!maySend(shop, { kind: 'register' })) return only(state);
  const { state: next, requests } = submit(state, shop.operations.register);
  if (requests.length === 0) return only(next);
  const uneditedDetails = draftOf(state, shop.operations.register).fields.map(textOf);
  const replaced = shop.sent === null ? [] : [{ kind: 'abort', id: shop.sent.id } as const];
  // A second Enter with the same details waits for the first.
  if (shop.sent !== null && isSame(uneditedDetails, shop.uneditedDetails)) return only(state);
  const started = startUpdate({ kind: 'register' }, state.nextId);
  return {
    state: withShop(next, { ...started, uneditedDetails }),
    requests: [...replaced, ...requests],
  };
}

function send(state: State, shop: Shop, update: ShopUpdate, given: Arguments): Step {
  const notice = obstacleTo(shop, update);
  if (notice !== null) return only(withShop(state, { notice }));
  const { operations } = shop;
  const args = given;
  const step = callAndRecord(state, operations[update.kind], args, pairsOf(args));
  return { ...step, state: withShop(step.state, startUpdate(update, state.nextId)) };
}

/** Applies the reply to request `id`. Ignores the requests of the operations screen. */
export function shopAnswered(state: State, shop: Shop, id: number, reply: Reply): Step {
  if (shop.sent?.id === id) return updateAnswered(state, shop, shop.sent, reply);
  const question = questionOf(shop, id);
  if (question === undefined) return only(state);
  if (wasNotSent(reply)) return askOne(state, question);
  const change = finishQuery(shop, question, reply, INSTRUCTIONS);
  const next = withShop(state, change);
  if (question === 'details') {
    const details = change.answers?.details ?? null;
    return only(withSavedAddress(withKnownDetails(next, shop, details), shop, details));
  }
  if (question === 'menu' && shop.page === 'checkout' && isBillOutdated({ ...shop, ...change }))
    return ask(next, ['cost']);
  // The price needs a delivery option.
  const lacksBill =
    shop.page === 'checkout' && shop.answers.cost === undefined && shop.asked.cost === undefined;
  return question === 'deliveries' && lacksBill ? ask(next, ['cost']) : only(next);
}

/** Fills the form with the saved details, unless the user has typed in it. */
function withKnownDetails(state: State, shop: Shop, details: Details | null): State {
  const operation = shop.operations.register;
  const draft = draftOf(state, operation);
  const isEdited = draft.fields.some(
    (field, index) => textOf(field) !== (shop.uneditedDetails[index] ?? ''),
  );
  if (details === null || isEdited || shop.sent?.kind === 'register') return state;
  const texts = new Map<string, unknown>(Object.entries(details));
  const fields = operation.arguments.map(({ name }) => {
    const text = texts.get(name);
    return typeof text === 'string' ? { ...EMPTY_FIELD, before: text } : EMPTY_FIELD;
  });
  const drafts = new Map(state.drafts).set(operation.name, { ...draft, fields });
  return withShop({ ...state, drafts }, { uneditedDetails: fields.map(textOf) });
}

/** Offers the saved address in the form of `checkout`, among all operations. A field that the user has changed stays. */
function withSavedAddress(state: State, before: Shop, details: Details | null): State {
  if (details === null) return state;
  const operation = before.operations.order;
  const draft = draftOf(state, operation);
  const fields = draft.fields.map((field, index) => {
    const name = operation.arguments[index]?.name;
    if (name !== 'postcode' && name !== 'address') return field;
    const isEdited = textOf(field) !== (before.answers.details?.[name] ?? '');
    return isEdited ? field : { ...EMPTY_FIELD, before: details[name] };
  });
  return { ...state, drafts: new Map(state.drafts).set(operation.name, { ...draft, fields }) };
}

/** Moves on to the next page after a success, unless the user has already left the page of the update. */
function updateAnswered(state: State, shop: Shop, update: ShopUpdate, reply: Reply): Step {
  const next = withShop(state, finishUpdate(shop, update, reply, INSTRUCTIONS));
  if (update.kind === 'order' && reply.kind === 'done') {
    const page = shop.page === 'checkout' ? 'orders' : shop.page;
    const orderId = isPlaced(reply.result) ? reply.result.orderId : shop.orderId;
    return ask(withShop(next, { page, orderId, row: 0, tipField: EMPTY_FIELD }), STALE_AFTER.order);
  }
  if (update.kind === 'register') {
    if (reply.kind === 'failed') return only(notSaved(next, shop, reply));
    if (shop.page === 'details' && shop.cart.size > 0)
      return ask(withShop(next, { page: 'checkout' }), QUESTIONS.checkout);
  }
  return ask(next, STALE_AFTER[update.kind]);
}

function notSaved(state: State, { operations, page }: Shop, failure: Failure): State {
  const { definite, message } = failure;
  const note = definite
    ? message
    : `${message} (your details may not be saved: press Enter to retry)`;
  const noted = noteProblem(withShop(state, { uneditedDetails: [] }), operations.register, note);
  const where = page === 'details' ? 'the form says why' : 'press 4 to see why';
  return withNotice(
    noted,
    'bad',
    `Your details ${definite ? 'were not' : 'may not be'} saved: ${where}.`,
  );
}
