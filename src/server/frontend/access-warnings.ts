/** Warns when a front end without tokens ignores a token or a claim. The client sees only the rule's refusal. */

import type { Claims } from '../../base/claims.js';
import type { HttpRequest } from '../../platform/ports/transport.js';
import type { Scheduler } from '../../platform/ports/scheduler.js';
import type { Service } from '../../engine/service/define.js';
import { alternatives, show } from '../../base/text/phrases.js';
import { ProblemLog } from '../../platform/runtime/problem-log.js';

const REQUIRE_TOKENS = 'run "hearsay serve" or "hearsay frontend" with --token-key FILE';

export interface AccessWarningsInit {
  readonly service: Service;
  readonly userClaims: ReadonlyMap<string, Claims> | undefined;
  readonly scheduler: Scheduler;
  readonly warn: (line: string) => void;
}

export class AccessWarnings {
  readonly #init: AccessWarningsInit;
  readonly #declared: readonly string[];
  /** Clients choose their user names, so these lines need a rate limit. */
  readonly #unknownUsers: ProblemLog;
  #hasSeenToken = false;

  constructor(init: AccessWarningsInit) {
    this.#init = init;
    this.#declared = init.service.permissions?.claims ?? [];
    this.#unknownUsers = new ProblemLog(init.scheduler, { say: (_, line) => init.warn(line) });
  }

  onStart(): void {
    const { service, userClaims, warn } = this.#init;
    const declared = this.#declared;
    if (userClaims === undefined && declared.length > 0) {
      const cause = `${service.name} declares claims (${declared.join(', ')}), but no user has any, because this front end checks no tokens`;
      warn(`${cause}; for development add --user-claims FILE, or else ${REQUIRE_TOKENS}`);
    }
    const reported = new Set(declared);
    for (const [user, claims] of userClaims ?? []) {
      for (const name of Object.keys(claims).filter((each) => !reported.has(each))) {
        reported.add(name);
        const cause = `--user-claims gives ${show(user)} the claim ${show(name)}, which ${service.name} does not declare and never sees`;
        const remedy =
          declared.length > 0 ? alternatives(name, declared) : 'declare it in `claims`';
        warn(`${cause}; ${remedy}`);
      }
    }
  }

  onToken(): void {
    if (this.#hasSeenToken) return;
    this.#hasSeenToken = true;
    const cause =
      'a client sent a token, but this front end checks no tokens and ignores their claims';
    this.#init.warn(`${cause}; to require tokens, ${REQUIRE_TOKENS}`);
  }

  onHttpRequest({ headers }: HttpRequest): void {
    if (/^Bearer /i.test(String(headers['authorization'] ?? ''))) this.onToken();
  }

  /** Call it for each request that the service's claims apply to. */
  onUser(user: string): void {
    const { userClaims } = this.#init;
    if (userClaims === undefined || user === '' || userClaims.has(user)) return;
    const near = [...userClaims.keys()].find((each) => each.toLowerCase() === user.toLowerCase());
    const remedy = near === undefined ? 'add the user to the file' : `did you mean ${show(near)}?`;
    const line = `user ${show(user)} is not in the --user-claims file, and so has no claims; ${remedy}`;
    this.#unknownUsers.tell({ level: 'warn', place: user, words: line, line });
  }

  close(): void {
    this.#unknownUsers.close();
  }
}
