/** Declares the actions that change the state: key presses, and events from the terminal and the cluster. */

import type { Inspection } from '../../base/inspection.js';
import type { ClusterStatus, Disturbed, PlainTimestamp } from '../../client/api.js';
import type { Film } from '../films/films.js';
import type { Question } from '../shop/answers.js';
import type { Choice, Offer } from '../shop/rescue.js';
import type { Page } from './shop/shop.js';
import type { Fault, LogLine, Outcome, Panel, SettableStatus, Size } from './state.js';
import type { Edit } from './text-field.js';

export type KeyAction =
  | { readonly kind: 'focus'; readonly panel: Panel }
  /** Moves to the next or previous field or panel. */
  | { readonly kind: 'step'; readonly by: 1 | -1 }
  /** Moves the cursor or the view of the focused panel. */
  | { readonly kind: 'move'; readonly by: 1 | -1; readonly unit: 'line' | 'page' | 'end' }
  | { readonly kind: 'shift'; readonly by: 1 | -1 }
  | { readonly kind: 'edit'; readonly edit: Edit }
  /** Submits the form. */
  | { readonly kind: 'run' }
  /** Closes the open overlay or filter, or else returns to the operations. */
  | { readonly kind: 'back' }
  | { readonly kind: 'open-filter' }
  | { readonly kind: 'accept-filter' }
  | { readonly kind: 'cycle-level' }
  | { readonly kind: 'toggle-pause' }
  /** Switches the log between one line for each update and one line for each event. */
  | { readonly kind: 'toggle-fold' }
  | { readonly kind: 'toggle-zoom' }
  | { readonly kind: 'toggle-raw' }
  | { readonly kind: 'toggle-help' }
  /** Switches between the ordering screen and the operations. */
  | { readonly kind: 'switch-screen' }
  /** Asks for another user code. */
  | { readonly kind: 'switch-user' }
  /** Opens a page of the ordering screen. */
  | { readonly kind: 'go'; readonly page: Page }
  /** Changes the quantity of the selected dish. */
  | { readonly kind: 'quantity'; readonly by: 1 | -1 | 'none' }
  | { readonly kind: 'empty-cart' | 'cancel-order' | 'refresh' }
  /** An unbound key, while the shop asks whether to cancel an order. */
  | { readonly kind: 'keep-order' }
  /** Answers the shop's offer after the loss of a majority. */
  | { readonly kind: 'rescue'; readonly choice: Choice }
  | { readonly kind: 'open-replicas' }
  /** Selects the status that `set-status` sends. */
  | { readonly kind: 'choose-status'; readonly by: 1 | -1 }
  | { readonly kind: 'set-status' }
  /** Injects a fault into the chosen replica, or undoes one. */
  | { readonly kind: 'disturb'; readonly fault: Fault }
  /** Lets one replica answer a query. */
  | { readonly kind: 'ask-replica' }
  /** Opens the form that rates the chosen film of the results. */
  | { readonly kind: 'rate-listed' }
  /** Looks inside the chosen replica, or inside the next or previous replica. */
  | { readonly kind: 'open-inside'; readonly by: 1 | -1 | 0 }
  /** Repairs the screen after another program wrote on it. */
  | { readonly kind: 'redraw' }
  | { readonly kind: 'quit' };

export type Action =
  | KeyAction
  /** `text` is empty if the paste is too long for a request. */
  | { readonly kind: 'pasted'; readonly text: string; readonly length: number }
  /** The terminal sent invalid UTF-8, which was discarded. */
  | { readonly kind: 'unreadable' }
  /** The first action. It loads the data of the first screen. */
  | { readonly kind: 'started' }
  /** The shop's query has a new answer. */
  | { readonly kind: 'shop-changed'; readonly question: Question }
  | { readonly kind: 'offered'; readonly offer: Offer | null }
  | { readonly kind: 'resized'; readonly size: Size }
  | { readonly kind: 'frontend-changed'; readonly frontend: string | null }
  /** A request is still unanswered after `seconds`. */
  | { readonly kind: 'waited'; readonly id: number; readonly seconds: number }
  /** A request has finished. `timestamp` is the session's timestamp after it. */
  | {
      readonly kind: 'answered';
      readonly id: number;
      readonly outcome: Exclude<Outcome, { kind: 'waiting' }>;
      readonly timestamp: PlainTimestamp;
    }
  /** The cluster's status has arrived, or its request failed. */
  | {
      readonly kind: 'status-received';
      readonly id: number;
      readonly answer: ClusterStatus | Error;
    }
  /** A replica's inspection has arrived, or its request failed. */
  | { readonly kind: 'inspected'; readonly id: number; readonly answer: Inspection | Error }
  /** A request to set a replica's status has finished. */
  | {
      readonly kind: 'status-set';
      readonly id: number;
      readonly name: string;
      readonly value: SettableStatus;
      readonly error: string | null;
    }
  /** The launcher has injected or undone a fault, or has refused to. */
  | {
      readonly kind: 'disturbed';
      readonly name: string;
      readonly fault: Fault;
      readonly answer: Disturbed | Error;
    }
  | { readonly kind: 'faults-seen'; readonly disturbed: Disturbed }
  | { readonly kind: 'members-seen'; readonly status: ClusterStatus }
  /** The films for the text of a film field, or the message of the search's error. */
  | {
      readonly kind: 'films-found';
      readonly text: string;
      readonly found: readonly Film[] | string;
    }
  /** New lines of the log, oldest first. */
  | { readonly kind: 'logged'; readonly lines: readonly LogLine[] };
