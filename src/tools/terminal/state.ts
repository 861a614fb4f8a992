/**
 * Holds the state of the terminal client as one immutable value. `update.ts` computes the next state, and
 * `frame.ts` draws it.
 */

import type { ErrorCode } from '../../base/errors.js';
import type { Inspection } from '../../base/inspection.js';
import type {
  Arguments,
  Consistency,
  ControlAction,
  OperationDescription,
  TraceEvent,
} from '../../wire/messages.js';
import type { ClusterStatus, Disturbed, PlainTimestamp } from '../../client/api.js';
import type { Film } from '../films/films.js';
import type { Role } from './line.js';
import { initialShop, type Shop } from './shop/shop.js';
import { EMPTY_FIELD, type TextField } from './text-field.js';

/** In the order of their numbers, 1 to 4. */
export const PANELS = ['operations', 'form', 'results', 'log'] as const;
export type Panel = (typeof PANELS)[number];

/** The places that have a filter. */
export type FilterPanel = Exclude<Panel, 'form'> | 'menu';

/** Beyond these limits, the oldest results and log lines are dropped. */
export const EXCHANGES_KEPT = 30;
export const LOG_LINES_KEPT = 2000;

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

/** The text typed for one operation. It is kept while the user visits other operations. */
export interface Draft {
  /** One for each argument, in their order. */
  readonly fields: readonly TextField[];
  /** The argument that is being typed. */
  readonly active: number;
  /** The form's error message, or null. */
  readonly note: string | null;
  /** The note warned of an empty text. A second Enter sends it. */
  readonly confirmsEmpty: boolean;
}

export type Outcome =
  | { readonly kind: 'waiting'; readonly seconds: number }
  | {
      readonly kind: 'value';
      readonly value: unknown;
      readonly guarantee: 'causal' | 'fresh';
      readonly timestamp: PlainTimestamp;
      readonly tookMs: number;
    }
  | {
      readonly kind: 'done';
      readonly result: unknown;
      readonly copies: number;
      readonly timestamp: PlainTimestamp;
      readonly tookMs: number;
    }
  | {
      readonly kind: 'failed';
      readonly code: ErrorCode;
      readonly message: string;
      /** The request certainly had no effect. */
      readonly definite: boolean;
      readonly tookMs: number;
    };

/** One request and its outcome. */
export interface Exchange {
  readonly id: number;
  readonly operation: OperationDescription;
  /** The request in the syntax of line mode: `rate movieId=1 rating=4.5`. */
  readonly request: string;
  readonly args: Arguments;
  /** The title of the film that the request names, or null. */
  readonly title: string | null;
  /** The one replica that was asked, or null if the front end chose. */
  readonly replica: string | null;
  /** The requested level. Updates ignore it. */
  readonly consistency: Consistency;
  readonly outcome: Outcome;
}

export interface LogLine {
  readonly text: string;
  readonly role: Role;
  /** Null for a message of the launcher or this client. */
  readonly event: TraceEvent | null;
  /** The line is routine during an injected fault. The folded log hides it, unless it belongs to an update. */
  readonly isExpected?: true;
}

/** Lines are numbered from the start of the client. */
export interface LogState {
  /** Oldest first. */
  readonly lines: readonly LogLine[];
  /** The count of dropped lines, which is also the number of the first line. */
  readonly forgotten: number;
  /** Whether all lines of an update appear as one. */
  readonly isFolded: boolean;
  /** The paused position, or null while the view follows new lines. */
  readonly pause: LogPause | null;
  /** Cells that the view is moved to the right. */
  readonly shift: number;
}

export interface LogPause {
  /** The line under the cursor. */
  readonly chosen: number;
  /** The lowest visible line. */
  readonly lowest: number;
  /** The number of the first line that arrived during the pause. */
  readonly began: number;
}

export interface State {
  readonly size: Size;
  readonly user: string;
  /** False if a token names the user. */
  readonly maySwitchUser: boolean;
  /** Covers the whole screen; null while it is closed. */
  readonly userQuestion: UserQuestion | null;
  readonly service: string;
  readonly operations: readonly OperationDescription[];
  /** The front end in use; null while there is none. */
  readonly frontend: string | null;
  /** What this session has seen or written. */
  readonly timestamp: PlainTimestamp;
  /** The level that the next queries ask for. */
  readonly consistency: Consistency;
  /** The guarantee of the latest answer. */
  readonly guarantee: 'causal' | 'fresh' | null;
  /** Durable copies of the last update. */
  readonly copies: number | null;

  readonly screen: 'operations' | 'shop';
  /** Null if the service is not a shop. */
  readonly shop: Shop | null;

  readonly focus: Panel;
  /** The focused panel fills the screen. */
  readonly zoomed: boolean;
  /** Explains why the last input was ignored. The next key clears it. */
  readonly hint: string | null;
  /** How far help is scrolled; null while it is closed. */
  readonly help: number | null;
  /** The list of replicas; null while it is closed. */
  readonly replicas: Replicas | null;
  /** The inside of one replica, which covers that list; null while it is closed. */
  readonly inside: Inside | null;
  readonly faults: ClusterFaults;
  readonly filters: Readonly<Record<FilterPanel, string>>;
  /** The filter being typed, which already applies. */
  readonly prompt: { readonly panel: FilterPanel; readonly field: TextField } | null;

  /** Name of the operation in the form; null when the filter shows none. */
  readonly selected: string | null;
  readonly drafts: ReadonlyMap<string, Draft>;
  /** The titles of the films that answers have named, by id. */
  readonly titles: ReadonlyMap<number, string>;
  readonly filmSearch: FilmSearch | null;
  /** Newest first. */
  readonly exchanges: readonly Exchange[];
  readonly nextId: number;
  /** Lines of results above the view. If the newest answer lists films, the row under the cursor instead. */
  readonly resultsScroll: number;
  /** Answers as JSON instead of tables. */
  readonly rawResults: boolean;
  readonly log: LogState;
}

export interface StateInit {
  readonly size: Size;
  readonly user: string;
  readonly service: string;
  readonly operations: readonly OperationDescription[];
  readonly frontend: string | null;
  readonly timestamp: PlainTimestamp;
  /** @default true */
  readonly maySwitchUser?: boolean;
  /** If present, the client first asks for a user code, and offers this one. */
  readonly offeredUser?: string | undefined;
}

export function initialState({ maySwitchUser = true, offeredUser, ...init }: StateInit): State {
  const shop = initialShop(init.operations);
  const state: State = {
    ...init,
    maySwitchUser,
    userQuestion:
      offeredUser === undefined
        ? null
        : {
            field: { ...EMPTY_FIELD, before: offeredUser },
            isOffered: true,
            isRequired: true,
            problem: null,
          },
    screen: shop === null ? 'operations' : 'shop',
    shop,
    consistency: 'auto',
    guarantee: null,
    copies: null,
    focus: 'operations',
    zoomed: false,
    hint: null,
    help: null,
    replicas: null,
    inside: null,
    faults: { disturbed: null, returning: null, timestamps: new Map() },
    filters: { operations: '', results: '', log: '', menu: '' },
    prompt: null,
    selected: null,
    drafts: new Map(),
    titles: new Map(),
    filmSearch: null,
    exchanges: [],
    nextId: 1,
    resultsScroll: 0,
    rawResults: false,
    log: { lines: [], forgotten: 0, isFolded: true, pause: null, shift: 0 },
  };
  return { ...state, selected: visibleOperations(state)[0]?.name ?? null };
}

/** Whether a text contains the filter, ignoring case and accents. */
export const matchesFilter = (text: string, filter: string): boolean =>
  filter === '' || foldText(text).includes(foldText(filter));

const foldText = (text: string): string =>
  text
    .toLowerCase()
    .normalize('NFD')
    .replace(/\p{Mark}/gu, '');

/** The operations that pass the filter: queries, then updates, as the list shows them. */
export function visibleOperations({ operations, filters }: State): OperationDescription[] {
  const visible = operations.filter(({ name }) => matchesFilter(name, filters.operations));
  return [
    ...visible.filter(({ kind }) => kind === 'query'),
    ...visible.filter(({ kind }) => kind === 'update'),
  ];
}

export function selectedOperation({ operations, selected }: State): OperationDescription | null {
  return operations.find(({ name }) => name === selected) ?? null;
}

/** Returns the draft of an operation, or an empty draft. */
export function draftOf({ drafts }: State, operation: OperationDescription): Draft {
  return (
    drafts.get(operation.name) ?? {
      fields: operation.arguments.map(() => EMPTY_FIELD),
      active: 0,
      note: null,
      confirmsEmpty: false,
    }
  );
}

/** The settable statuses, in display order. */
export const STATUSES = ['ACTIVE', 'OVERLOADED', 'OFFLINE', 'random', 'auto'] as const;
export type SettableStatus = (typeof STATUSES)[number];

export interface Replicas {
  readonly id: number;
  /** Null until the first answer. */
  readonly status: ClusterStatus | null;
  /** Name of the chosen replica; null while none is known. */
  readonly chosen: string | null;
  /** The status that Enter sets. */
  readonly value: SettableStatus;
  /** The user asked to look inside, which begins when the first answer names the replicas. */
  readonly leadsInside: boolean;
  /** The error of the latest status request, or null. */
  readonly failure: string | null;
  /** The result of the latest attempt to set a status. */
  readonly note: { readonly text: string; readonly role: 'good' | 'bad' | 'faint' } | null;
}

export interface Inside {
  readonly id: number;
  readonly name: string;
  /** Null until the first answer. */
  readonly answer: Inspection | Error | null;
  /** The lines above the view, and the origins left of it. */
  readonly scroll: number;
  readonly shift: number;
}

/** The faults that the keys inject and undo. */
export type Fault = Extract<ControlAction, 'cut-off' | 'connect' | 'crash' | 'start'>;

export interface ClusterFaults {
  /** Null unless a launcher controls the processes. */
  readonly disturbed: Disturbed | null;
  /** The replica whose cut has just ended for a query, or null. */
  readonly returning: string | null;
  /** The last known value timestamp of each member, or null if it has reported none. */
  readonly timestamps: ReadonlyMap<string, PlainTimestamp | null>;
}

/** The films whose titles contain the text of a film field. */
export interface FilmSearch {
  readonly text: string;
  readonly films: readonly Film[];
  readonly chosen: number;
  /** The films still belong to an earlier text. */
  readonly isPending: boolean;
  /** The user has pressed Enter before the answer, which chooses the best match. */
  readonly takesFirst: boolean;
  readonly problem: string | null;
}

export interface UserQuestion {
  readonly field: TextField;
  /** The field still holds the offered code. */
  readonly isOffered: boolean;
  /** There is no user yet, so Esc cannot close the question. */
  readonly isRequired: boolean;
  readonly problem: string | null;
}
