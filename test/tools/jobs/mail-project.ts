/** A folder with a service and its jobs, and a mail provider on loopback. */

import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';

/** The second version renames the job. */
export const serviceText = (isRenamed = false): string => `import { defineService } from 'hearsay';
import { z } from 'zod';
const member = z.object({ tenant: z.string(), n: z.int() });
const mail = '${isRenamed ? 'letter' : 'mail'}';
export default defineService({
  name: 'club',
  ${isRenamed ? "version: 2, migrations: { 2: '' }," : ''}
  tables: { members: { key: member.shape, counters: ['mails'] } },
  jobs: { [mail]: { args: member, concurrency: 64, timeoutMs: 30_000, formerNames: ${isRenamed ? "['mail']" : '[]'} } },
  queries: { counts: { args: z.object({}), run: (db) => db.all('SELECT mails, count(*) AS count FROM members GROUP BY mails ORDER BY mails') } },
  updates: {
    join: { ordering: 'causal', args: z.object({ tenant: z.string(), from: z.int(), count: z.int() }), apply(db, { tenant, from, count }) {
      for (let n = from; n < from + count; n++) { db.put('members', { tenant, n }); db.schedule(mail, { tenant, n }); } } },
    mailed: { internal: true, ordering: 'forced', args: member, apply: (db, key) => db.add('members', key, { mails: 1 }) },
  },
});`;

export interface Mail {
  readonly tenant: string;
  readonly n: number;
  readonly text: string;
  readonly key: string;
}

export class MailProject {
  readonly mails: Mail[] = [];
  readonly #folder = mkdtempSync(join(tmpdir(), 'hearsay-jobs-'));
  readonly #provider = createServer((request, response) => {
    json(request).then(
      (mail) => {
        this.mails.push(mail as Mail);
        response.end();
      },
      // A killed process has sent half a mail.
      () => {},
    );
  });

  async open(): Promise<void> {
    await once(this.#provider.listen(0, '127.0.0.1'), 'listening');
    this.write('club.js', serviceText());
    this.writeJobs('hello');
  }

  /** The tenant `crash` ends the process in its first attempt. */
  writeJobs(text: string): void {
    const { port } = this.#provider.address() as AddressInfo;
    this.write(
      'jobs.ts',
      `async function mail(member: { tenant: string }, { idempotencyKey: key, attempt, signal, finish }) {
  if (member.tenant === 'crash' && attempt === 1) process.exit(7);
  const body = JSON.stringify({ ...member, key, text: '${text}' });
  await (await fetch('http://127.0.0.1:${port}', { method: 'POST', body, signal })).text();
  await finish('mailed', member);
}
export default { mail, letter: mail };`,
    );
  }

  path(name: string): string {
    return join(this.#folder, name);
  }

  write(name: string, text: string): void {
    writeFileSync(this.path(name), text);
  }

  close(): void {
    this.#provider.close().closeAllConnections();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
