/**
 * Computes the next state and its requests from an action. The function is pure, so any key sequence can be a
 * test.
 */

import { LIMITS } from '../../base/limits.js';
import type { Consistency, OperationDescription } from '../../wire/messages.js';
import { filmsIn, hasFilms } from '../films/films.js';
import type { Action } from './actions.js';
import { askReplica } from './ask.js';
import {
  faultInjected,
  injectFault,
  markExpected,
  withExecuted,
  withFaults,
  withMembers,
} from './fault-keys.js';
import {
  afterEdit,
  chooseFilm,
  filmsFound,
  listedFilms,
  moveInSearch,
  openSearch,
  rateListed,
  withTitles,
} from './films.js';
import { editForm, goToField, submit } from './form.js';
import { helpLines } from './help-pane.js';
import { inspected, openInside, scrollInside, shiftInside } from './inside.js';
import { insideOf, neighbour } from './layout.js';
import { noticeLine } from './log/log-pane.js';
import { appendToLog, moveInLog, shiftLog, toggleFold, togglePause } from './log/view.js';
import { pastedInto } from './pasted.js';
import {
  chooseStatus,
  statusReceived,
  moveChosen,
  openReplicas,
  setStatus,
  statusSet,
} from './replicas.js';
import { only, type Step } from './request.js';
import { FIRST_ROW, resultLines } from './results-pane.js';
import { type Move, scrolled } from './scroll.js';
import { ask, askAll, keepOrder, shopAnswered, withOffer } from './shop/calls.js';
import { isShopKey, onShopKey } from './shop/keys.js';
import {
  draftOf,
  type FilterPanel,
  selectedOperation,
  type State,
  visibleOperations,
} from './state.js';
import { type Edit, editField, EMPTY_FIELD, type TextField, textOf } from './text-field.js';
import { askForUser, chooseUser, editUser } from './user-question.js';

const NEXT_LEVEL: Readonly<Record<Consistency, Consistency>> = {
  auto: 'fresh',
  fresh: 'causal',
  causal: 'auto',
};

/** Actions that the user did not cause. They leave hints and questions in place. */
const BACKGROUND_ACTIONS: readonly Action['kind'][] = [
  ...(['started', 'resized', 'frontend-changed', 'waited', 'answered', 'status-received'] as const),
  ...(['status-set', 'inspected', 'logged', 'shop-changed', 'offered'] as const),
  ...(['disturbed', 'faults-seen', 'members-seen', 'films-found'] as const),
];

export function update(before: State, action: Action): Step {
  const state = BACKGROUND_ACTIONS.includes(action.kind) ? before : dismissed(before, action);
  const { shop, replicas } = state;
  const isCovered = state.help !== null || replicas !== null || state.userQuestion !== null;
  const isOrdering = shop !== null && state.screen === 'shop' && !isCovered;
  if (isOrdering && state.prompt === null && isShopKey(action)) {
    return onShopKey(state, shop, action);
  }
  switch (action.kind) {
    case 'pasted':
      return paste(state, action);
    case 'unreadable':
      return only({
        ...state,
        hint: 'Not typed: this terminal does not send UTF-8. Change its encoding.',
      });
    case 'quit':
    case 'redraw':
      return { state, requests: [{ kind: action.kind }] };
    case 'run': {
      if (state.userQuestion !== null) return chooseUser(state, state.userQuestion);
      const operation = selectedOperation(state);
      if (operation === null) return only(state);
      return chooseFilm(state, operation) ?? submit(state, operation);
    }
    case 'edit':
      return edit(state, action.edit);
    case 'disturb':
      return replicas === null ? only(state) : injectFault(state, replicas, action.fault);
    case 'ask-replica':
      return askReplica(state);
    case 'rescue':
      return { state, requests: [action] };
    case 'started':
      return askAll(state);
    case 'shop-changed':
      return ask(state, [action.question]);
    case 'open-replicas':
      return openReplicas(state, false);
    case 'set-status':
      return replicas === null ? only(state) : setStatus(state, replicas);
    case 'status-received':
      return statusReceived(state, action.id, action.answer);
    case 'open-inside':
      return replicas === null ? openReplicas(state, true) : openInside(state, action.by);
    case 'inspected':
      return inspected(state, action.id, action.answer);
    case 'answered': {
      const { outcome } = action;
      const films = outcome.kind === 'value' && hasFilms(state) ? filmsIn(outcome.value) : [];
      const known = withTitles(answered(state, action), films);
      return shop === null ? only(known) : shopAnswered(known, shop, action.id, action.outcome);
    }
    default:
      return only(next(state, action));
  }
}

/** Any action of the user ends the hint. It also ends the question whether to cancel an order, unless it confirms. */
function dismissed(before: State, action: Action): State {
  const state = { ...before, hint: null };
  return action.kind === 'cancel-order' ? state : keepOrder(state);
}

/** Inserts pasted text into the focused field. Pasted letters never act as keys. */
function paste(state: State, { text, length }: Extract<Action, { kind: 'pasted' }>): Step {
  const typed = text === '' ? null : pastedInto(state, text);
  if (typed !== null) return update(state, { kind: 'edit', edit: { kind: 'insert', text: typed } });
  if (length === 0) return only(state);
  const hint =
    length > LIMITS.argumentBytes
      ? `Not pasted: ${length} characters are more than a request can carry.`
      : 'Not pasted: go to a field first.';
  return only({ ...state, hint });
}

function edit(state: State, change: Edit): Step {
  const { prompt, userQuestion } = state;
  if (userQuestion !== null) return only(editUser(state, userQuestion, change));
  if (prompt !== null)
    return only(typeFilter(state, prompt.panel, editField(prompt.field, change)));
  return afterEdit(
    state,
    withForm(state, (operation) => editForm(state, operation, change)),
  );
}

/** Actions that may produce requests. */
type RequestingKind =
  | 'pasted'
  | 'unreadable'
  | 'run'
  | 'edit'
  | 'disturb'
  | 'ask-replica'
  | 'redraw'
  | 'quit'
  | 'rescue'
  | 'started'
  | 'shop-changed'
  | 'answered'
  | 'open-replicas'
  | 'set-status'
  | 'status-received'
  | 'open-inside'
  | 'inspected';

function next(state: State, action: Exclude<Action, { kind: RequestingKind }>): State {
  switch (action.kind) {
    // Keys of the ordering screen mean nothing elsewhere.
    case 'go':
    case 'quantity':
    case 'empty-cart':
    case 'cancel-order':
    case 'keep-order':
    case 'refresh':
      return state;
    case 'switch-user':
      return askForUser(state);
    case 'switch-screen':
      return {
        ...state,
        screen: state.shop === null || state.screen === 'shop' ? 'operations' : 'shop',
      };
    case 'focus':
      return { ...state, focus: action.panel };
    case 'step':
      return stepFocus(state, action.by);
    case 'move':
      return move(state, action);
    case 'shift':
      if (state.inside !== null) return shiftInside(state, state.inside, action.by);
      return shiftLog(state, action.by);
    case 'films-found':
      return filmsFound(state, action.text, action.found);
    case 'rate-listed':
      return rateListed(state);
    case 'disturbed':
      return faultInjected(state, action.name, action.fault, action.answer);
    case 'faults-seen':
      return withFaults(state, action.disturbed);
    case 'members-seen':
      return withMembers(state, action.status);
    case 'choose-status':
      return state.replicas === null ? state : chooseStatus(state, state.replicas, action.by);
    case 'status-set':
      return statusSet(state, action.id, action);
    case 'back':
      return back(state);
    case 'open-filter': {
      const panel = state.screen === 'shop' ? 'menu' : state.focus;
      if (panel === 'form') return state;
      return typeFilter(state, panel, { ...EMPTY_FIELD, before: state.filters[panel] });
    }
    case 'accept-filter':
      return { ...state, prompt: null };
    case 'cycle-level':
      return { ...state, consistency: NEXT_LEVEL[state.consistency] };
    case 'toggle-pause':
      return togglePause(state);
    case 'toggle-fold':
      return toggleFold(state);
    case 'toggle-zoom':
      return { ...state, zoomed: !state.zoomed };
    case 'toggle-raw':
      return { ...state, rawResults: !state.rawResults, resultsScroll: 0 };
    case 'toggle-help':
      return { ...state, help: state.help === null ? 0 : null };
    case 'offered':
      return withOffer(state, action.offer);
    case 'resized':
      return { ...state, size: action.size };
    case 'frontend-changed':
      return appendToLog({ ...state, frontend: action.frontend }, [
        noticeLine(
          action.frontend === null
            ? 'this client lost its front end and is reconnecting'
            : `this client uses front end ${action.frontend}`,
        ),
      ]);
    case 'waited':
      return waited(state, action);
    case 'logged':
      return appendToLog(withExecuted(state, action.lines), markExpected(state, action.lines));
  }
}

/** Changes the form of the selected operation, if there is one. */
function withForm(state: State, change: (operation: OperationDescription) => State): State {
  const operation = selectedOperation(state);
  return operation === null ? state : change(operation);
}

function stepFocus(state: State, by: 1 | -1): State {
  const operation = selectedOperation(state);
  const { active, fields } =
    operation === null ? { active: 0, fields: [] } : draftOf(state, operation);
  if (operation !== null && state.focus === 'form' && active + by in fields) {
    return goToField(state, operation, active + by);
  }
  const focus = neighbour(state.focus, by);
  if (operation === null || focus !== 'form') return { ...state, focus };
  // Tab enters the form at its first field, Shift-Tab at its last.
  return { ...goToField(state, operation, by === 1 ? 0 : fields.length - 1), focus };
}

function back(state: State): State {
  if (state.userQuestion !== null)
    return state.userQuestion.isRequired ? state : { ...state, userQuestion: null };
  if (state.help !== null) return { ...state, help: null };
  if (state.inside !== null) return { ...state, inside: null };
  if (state.replicas !== null) return { ...state, replicas: null };
  if (state.prompt !== null) return withFilter({ ...state, prompt: null }, state.prompt.panel, '');
  if (state.focus !== 'form' && state.filters[state.focus] !== '') {
    return withFilter(state, state.focus, '');
  }
  return state.zoomed ? { ...state, zoomed: false } : { ...state, focus: 'operations' };
}

function typeFilter(state: State, panel: FilterPanel, field: TextField): State {
  return withFilter({ ...state, prompt: { panel, field } }, panel, textOf(field));
}

/** Applies a filter, resets the scroll position, and keeps the selection visible. */
function withFilter(state: State, panel: FilterPanel, filter: string): State {
  const filtered = { ...state, filters: { ...state.filters, [panel]: filter } };
  switch (panel) {
    case 'operations': {
      const visible = visibleOperations(filtered);
      const stays = visible.some(({ name }) => name === state.selected);
      return stays ? filtered : { ...filtered, selected: visible[0]?.name ?? null };
    }
    case 'results':
      return { ...filtered, resultsScroll: 0 };
    case 'log':
    case 'menu':
      return filtered;
  }
}

function move(state: State, action: Move): State {
  if (state.help !== null) {
    const rows = state.size.rows - 4;
    const length = helpLines(state, state.size.columns - 2).length;
    return { ...state, help: scrolled(state.help, action, rows, length - rows) };
  }
  if (state.inside !== null) return scrollInside(state, state.inside, action);
  if (state.replicas !== null) return moveChosen(state, state.replicas, action);
  switch (state.focus) {
    case 'operations': {
      const visible = visibleOperations(state);
      const present = visible.findIndex(({ name }) => name === state.selected);
      const { rows } = insideOf(state, 'operations');
      const index = scrolled(Math.max(0, present), action, rows, visible.length - 1);
      return { ...state, selected: visible[index]?.name ?? null };
    }
    case 'form': {
      const search = openSearch(state);
      if (search !== null) return moveInSearch(state, search, action.by);
      return withForm(state, (operation) =>
        goToField(state, operation, draftOf(state, operation).active + action.by),
      );
    }
    case 'results': {
      const { columns, rows } = insideOf(state, 'results');
      const { length } = resultLines(state, columns);
      const most = listedFilms(state).length > 0 ? length - 1 - FIRST_ROW : length - rows;
      return { ...state, resultsScroll: scrolled(state.resultsScroll, action, rows, most) };
    }
    case 'log':
      return moveInLog(state, action);
  }
}

function waited(state: State, { id, seconds }: Extract<Action, { kind: 'waited' }>): State {
  const { shop } = state;
  return {
    ...state,
    exchanges: state.exchanges.map((exchange) =>
      exchange.id === id ? { ...exchange, outcome: { kind: 'waiting', seconds } } : exchange,
    ),
    shop: shop?.sent?.id === id ? { ...shop, sent: { ...shop.sent, seconds } } : shop,
  };
}

function answered(
  state: State,
  { id, outcome, timestamp }: Extract<Action, { kind: 'answered' }>,
): State {
  return {
    ...state,
    timestamp,
    exchanges: state.exchanges.map((exchange) =>
      exchange.id === id ? { ...exchange, outcome } : exchange,
    ),
    guarantee: outcome.kind === 'value' ? outcome.guarantee : state.guarantee,
    copies: outcome.kind === 'done' ? outcome.copies : state.copies,
  };
}
