/** The login server of docs/coding/vite.md. `node login.js NAME PASSWORD` creates an account, and `node login.js` serves. */

import { randomUUID, scryptSync, timingSafeEqual } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { createToken } from 'hearsay';

const hashOf = (password, salt) => scryptSync(password, salt, 32);
const cookie = (id) => ({ 'Set-Cookie': `session=${id}; Path=/auth; Max-Age=604800; HttpOnly; Secure; SameSite=Strict` });
const sessions = new Map();

async function answer(request) {
  if (request.method !== 'POST' || !(request.headers['content-length'] < 1000)) return [400];
  const session = /\bsession=([\w-]+)/.exec(request.headers.cookie)?.[1];
  if (request.url === '/auth/logout') {
    sessions.delete(session);
    return [200];
  }
  if (request.url === '/auth/login') {
    const { user, password } = await json(request);
    const accounts = readFileSync('accounts.jsonl', 'utf8').trim().split('\n').map((line) => JSON.parse(line));
    const account = accounts.findLast((each) => each.user === user);
    if (!account || !timingSafeEqual(Buffer.from(account.hash, 'hex'), hashOf(password, account.salt))) return [401];
    const id = randomUUID();
    sessions.set(id, { user, untilMs: Date.now() + 604_800_000 });
    return [200, '', cookie(id)];
  }
  const { user, untilMs = 0 } = sessions.get(session) ?? {};
  return untilMs > Date.now() ? [200, await createToken({ keyFile: 'login.key', user, ttlSeconds: 300 })] : [401];
}

const [user, password] = process.argv.slice(2);
if (user) {
  const salt = randomUUID();
  appendFileSync('accounts.jsonl', `${JSON.stringify({ user, salt, hash: hashOf(password, salt).toString('hex') })}\n`, { mode: 0o600 });
} else {
  const port = Number(process.env.PORT ?? 3000);
  createServer((request, response) => {
    void answer(request)
      .catch((error) => (console.error(error), [500]))
      .then(([status, body, headers]) => response.writeHead(status, headers).end(body));
  }).listen(port, '127.0.0.1', () => console.log(`http://127.0.0.1:${port}`));
}
