/** A connection to PostgreSQL that outlasts a restart, a failover or a full server, and never waits without limit. */

import { setTimeout as pause } from 'node:timers/promises';
import type { Client } from 'pg';
import pgpass from 'pgpass';
import { thrownText } from '../../../base/errors.js';
import { pg } from './postgres-driver.js';
import type { PostgresPlace } from './postgres-messages.js';
import { type Environment, type ServerSettings, serversOf } from './postgres-url.js';

/** A server that restarts is back by then. */
const PATIENCE_MS = 30_000;
const PAUSE_MS = 250;

/** Each end notices a dead machine after about 25 s, instead of the usual two hours. That also frees the lock. */
const KEEPALIVE_MS = 10_000;
const SETTINGS = `
  SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 3;
  SET synchronous_commit = on; SET client_min_messages = warning`;

/** SQLSTATEs of a failed connection, a lack of connections, memory or disk, a shutdown, and a read-only server. */
const TRANSIENT = /^(?:08|53|57P|25006)/;

const UNTRUSTED_CERTIFICATE = /CERT|UNABLE_TO_VERIFY/;

/** The state on the server does not belong to this process. Another connection would not help. */
export class ForeignStateError extends Error {}

export interface PostgresAccess extends PostgresPlace {
  readonly environment: Environment;
  readonly warn: (words: string) => void;
}

interface PostgresConnectionInit extends PostgresAccess {
  /** Holds the lock on the schema, which keeps a second process out. */
  readonly locks: boolean;
}

export class PostgresConnection {
  readonly #init: PostgresConnectionInit;
  readonly #patienceMs: number;
  /** Leaves time to repeat a statement on a new connection. */
  readonly #statementMs: number;
  #client: Client | null = null;
  #connecting: Promise<Client> | null = null;
  #isRelocking = false;
  #isClosed = false;

  constructor(init: PostgresConnectionInit) {
    this.#init = init;
    this.#patienceMs = init.patienceMs ?? PATIENCE_MS;
    this.#statementMs = this.#patienceMs / 2;
  }

  /** Rejects at once for a wrong address, login or certificate. Leaves a full or starting server to `run`. */
  async open(): Promise<void> {
    await this.#connected().catch((error: unknown) => {
      if (!(error instanceof pg.DatabaseError && isTransient(error))) throw error;
    });
  }

  /** Runs an idempotent action. After a transient failure, repeats the action on a new connection. */
  async run<Result>(act: (client: Client) => Promise<Result>): Promise<Result> {
    const beganMs = performance.now();
    const patience = `${this.#patienceMs / 1000} s`;
    let failingSinceMs: number | null = null;
    for (;;) {
      let client: Client | null = null;
      try {
        client = await this.#connected();
        return await act(client);
      } catch (cause) {
        if (!isTransient(cause) || this.#isClosed) throw cause;
        if (client !== null) this.#drop(client);
        const why = describeFailure(cause);
        if (failingSinceMs === null) this.#init.warn(`${why}; retrying for up to ${patience}`);
        failingSinceMs ??= Math.max(
          beganMs,
          performance.now() - (isSilence(cause) ? this.#statementMs : 0),
        );
        if (performance.now() - failingSinceMs >= this.#patienceMs) {
          throw new Error(
            `${why} (gave up after ${patience}); restart the replica when the server works`,
            { cause },
          );
        }
        await pause(PAUSE_MS);
      }
    }
  }

  /** Does not wait for a silent server. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.race([this.#client?.end(), pause(PAUSE_MS)]);
  }

  #connected(): Promise<Client> {
    if (this.#client !== null) return Promise.resolve(this.#client);
    this.#connecting ??= this.#connect().finally(() => {
      this.#connecting = null;
    });
    return this.#connecting;
  }

  /** Connects to the first host that accepts writes. */
  async #connect(): Promise<Client> {
    let failure: unknown;
    for (const server of serversOf(this.#init.url, this.#init.environment)) {
      try {
        return await this.#adopt(await this.#logIn(server));
      } catch (error) {
        if (!isTransient(error)) throw error;
        failure = error;
      }
    }
    throw failure;
  }

  async #logIn({ config, isTlsOptional }: ServerSettings): Promise<Client> {
    const client: Client = new pg.Client({
      application_name: `hearsay ${this.#init.schema}`,
      connectionTimeoutMillis: this.#statementMs / 2,
      query_timeout: this.#statementMs,
      keepAlive: true,
      keepAliveInitialDelayMillis: KEEPALIVE_MS,
      ...config,
      password:
        config.password || this.#init.environment['PGPASSWORD'] || (() => storedPassword(client)),
    });
    client.on('error', () => this.#drop(client));
    try {
      await client.connect();
      return client;
    } catch (error) {
      this.#drop(client);
      if (!isTlsOptional || !refusesTls(error)) throw error;
      return this.#logIn({ config: { ...config, ssl: false }, isTlsOptional: false });
    }
  }

  async #adopt(client: Client): Promise<Client> {
    try {
      await client.query(SETTINGS);
      const { rowCount } = await client.query('SELECT WHERE pg_is_in_recovery()');
      if (rowCount !== 0) throw new Error('the server is a standby');
      if (this.#init.locks) await this.#lock(client);
    } catch (error) {
      this.#drop(client);
      throw error;
    }
    this.#client = client;
    return client;
  }

  /** Waits for the lock, because the server may not have noticed yet that the previous session has ended. */
  async #lock(client: Client): Promise<void> {
    const text = `SELECT WHERE pg_try_advisory_lock(hashtext('hearsay'), hashtext($1))`;
    const untilMs = performance.now() + (this.#patienceMs * 2) / 3;
    while ((await client.query(text, [this.#init.schema])).rowCount === 0) {
      if (performance.now() > untilMs) {
        throw new ForeignStateError(
          'another process has this state open, or an earlier session hangs on the server: see pg_stat_activity',
        );
      }
      await pause(PAUSE_MS);
    }
  }

  #drop(client: Client): void {
    client.connection.stream.destroy();
    if (client !== this.#client) return;
    this.#client = null;
    if (this.#init.locks && !this.#isRelocking) void this.#relock();
  }

  /** Takes the lock again, which ended with its session. The next save may be hours away. */
  async #relock(): Promise<void> {
    this.#isRelocking = true;
    let reported = '';
    while (this.#client === null && !this.#isClosed) {
      try {
        await this.#connected();
        this.#init.warn('reconnected, and took the lock again');
      } catch (error) {
        const why = describeFailure(error);
        if (why !== reported)
          this.#init.warn(`lost the lock, and keeps trying to reconnect: ${why}`);
        reported = why;
        await pause(PAUSE_MS);
      }
    }
    this.#isRelocking = false;
  }
}

function storedPassword({ host, port, database, user }: Client): Promise<string> {
  return new Promise((resolve, reject) => {
    pgpass({ host, port, database, user }, (password) => {
      if (password !== undefined) resolve(password);
      else reject(new Error('the server requires a password: put it in PGPASSWORD or ~/.pgpass'));
    });
  });
}

const codeOf = (error: unknown): string => String((error as { code?: string }).code);

function isTransient(error: unknown): boolean {
  if (error instanceof pg.DatabaseError) return TRANSIENT.test(codeOf(error));
  return !(error instanceof ForeignStateError);
}

/** The timeouts of `pg` have no error code. */
const isSilence = (error: unknown): boolean =>
  ['Query read timeout', 'timeout expired'].includes(thrownText(error));

/** Whether the server has no usable TLS, or no line in pg_hba.conf for it (28000). */
const refusesTls = (error: unknown): boolean =>
  /^(?:28000|EPROTO|ERR_SSL_)/.test(codeOf(error)) ||
  thrownText(error).includes('does not support SSL');

export function describeFailure(error: unknown): string {
  if (isSilence(error)) return 'the server does not answer';
  // A failure at each address of a host has only a code.
  const words = thrownText(error) || codeOf(error);
  if (!UNTRUSTED_CERTIFICATE.test(codeOf(error))) return words;
  return `${words}: use the host name in the certificate, and name its CA with sslrootcert=FILE in the URL; sslmode=no-verify only encrypts`;
}
