/** The storage of a device's rows: texts by key, which several tabs share. Keys are printable ASCII. */

/** Stores a text under a key, or deletes all keys with a prefix. */
export type TextChange =
  | { readonly key: string; readonly text: string }
  /** Only for a store with `readBlob`. The text of this key is empty. */
  | { readonly key: string; readonly blob: Blob }
  | { readonly deleted: string };

export interface TextRead {
  readonly prefix: string;
  /** Without this field, each returned text is empty. */
  readonly hasTexts?: boolean;
}

export interface TextExchange {
  readonly changes?: readonly TextChange[];
  readonly reads?: readonly TextRead[];
  /** The deleted texts must also leave the files, if the storage can see to that. */
  readonly erases?: boolean;
}

/** Sorts after every character of a key. */
export const KEY_END = '\x7f';

/** Release 0.3.0 may have used the same database as a log. Its entries have this prefix, and are read in their order. */
export const LOG_ENTRIES = 'r';

export interface TextStore {
  /**
   * Makes the changes durable, and then does the reads, in one atomic step. Resolves with the texts of each read by
   * key. Rejects with HearsayError if the storage fails. Deletions alone also succeed if the storage is full.
   */
  exchange(request: TextExchange): Promise<Map<string, string>[]>;
  /** A browser reads a blob several times as fast as a text, and outside the page's thread. */
  readBlob?(key: string): Promise<Blob | undefined>;
  close(): Promise<void>;
}
