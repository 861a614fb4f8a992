/** What the soak test needs of a running browser. */

export interface Tab {
  goto(url: string): Promise<unknown>;
  reload(): Promise<unknown>;
  /** Resolves with the value of an expression, which must be a primitive or a promise of one. */
  evaluate<Value>(expression: string): Promise<Value>;
}

export interface Browser {
  /** The process that leads the group of all the browser's processes. */
  readonly pid: number;
  readonly ended: Promise<unknown>;
  newTab(): Promise<Tab>;
  quit(): Promise<void>;
}

export interface Launch {
  readonly program: string;
  readonly profile: string;
  /** Gets the message of each exception that a page has not caught. */
  readonly onException: (message: string) => void;
}
