/** An error that a service's code has thrown, as a process remembers it for the console. */

export interface ServiceFault {
  readonly operation: string;
  readonly message: string;
  /** The frames in the service's own files, the innermost first, such as `run (/app/service.ts:12:5)`. */
  readonly frames: readonly string[];
  /** How often this process has met the error. */
  readonly count: number;
  /** When it has last met the error, in ms since 1970. */
  readonly atMs: number;
}
