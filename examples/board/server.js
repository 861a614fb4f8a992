/** Serves the page, checks passwords and issues short-lived tokens. It stores nothing, so several copies can run. */

import { createHmac, randomUUID, scrypt, timingSafeEqual } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { connect, createToken, startCluster } from 'hearsay';
import { LOGIN_SERVER, service } from './service.js';

const { PORT = 3000, SITE = `http://127.0.0.1:${PORT}`, API, TOKEN_SECONDS = 300 } = process.env;
const SESSION_SECONDS = 7 * 86_400;
const keyFile = 'tokens.key';

const tokenFor = (user) => createToken({ keyFile, user, ttlSeconds: Number(TOKEN_SECONDS) });
const api =
  API?.split(',') ?? (await startCluster({ service, dataDir: 'data', tokenKey: keyFile, allowOrigins: [SITE] })).frontends;
const client = await connect(api, { token: () => tokenFor(LOGIN_SERVER) });

const secret = await readFile(keyFile);
const sign = (user, until) => createHmac('sha256', secret).update(`session ${user} ${until}`).digest('hex');
const hashOf = async (password, salt) => (await promisify(scrypt)(password, salt, 32)).toString('hex');
const isEqual = (a, b) => timingSafeEqual(Buffer.from(a), Buffer.from(b));

function cookie(value, seconds) {
  const secure = SITE.startsWith('https:') ? '; Secure' : '';
  return { 'Set-Cookie': `session=${value}; Max-Age=${seconds}; HttpOnly; SameSite=Strict${secure}` };
}

const file = (name, type) => async () => [200, await readFile(`public/${name}`), { 'Content-Type': type }];

/** Each route returns a status, a body and headers. */
const routes = {
  'GET /': file('index.html', 'text/html'),
  'GET /style.css': file('style.css', 'text/css'),
  'GET /bundle.js': file('bundle.js', 'text/javascript'),
  'GET /service-worker.js': file('service-worker.js', 'text/javascript'),
  'GET /frontends': () => [200, JSON.stringify(api)],

  async 'POST /login'(request) {
    if (!(Number(request.headers['content-length']) <= 1000)) return [413, 'the form is too long'];
    const { name, password = '', register } = Object.fromEntries(new URLSearchParams(await text(request)));
    if (register) {
      if (password.length < 8) return [400, 'a password needs at least 8 characters'];
      const salt = randomUUID();
      await client.update('register', { name, salt, hash: await hashOf(password, salt) });
    }
    const { value: account } = await client.query('account', { name });
    if (!account || !isEqual(account.hash, await hashOf(password, account.salt))) return [401, 'wrong name or password'];
    const until = Date.now() + SESSION_SECONDS * 1000;
    return [200, '', cookie(`${name}.${until}.${sign(name, until)}`, SESSION_SECONDS)];
  },

  'POST /logout': () => [200, '', cookie('', 0)],

  async 'POST /token'({ headers }) {
    const [, user, until, signature] = /\bsession=(\w+)\.(\d+)\.(\w{64})/.exec(headers.cookie ?? '') ?? [];
    const isValid = Number(until) > Date.now() && isEqual(signature, sign(user, until));
    return [200, isValid ? await tokenFor(user) : ''];
  },
};

async function answer(request) {
  if (request.method === 'POST' && request.headers.origin !== SITE) return [403, `open the page at ${SITE}`];
  try {
    return (await routes[`${request.method} ${request.url.split('?')[0]}`]?.(request)) ?? [404, 'not found'];
  } catch (error) {
    if (error.code === 'INVALID' || error.code === 'REFUSED') return [400, error.message];
    console.error(error);
    return [503, 'the server failed: try again'];
  }
}

createServer((request, response) => {
  void answer(request).then(([status, body, headers]) =>
    response.writeHead(status, { 'Content-Type': 'text/plain', ...headers }).end(body),
  );
}).listen(PORT, '127.0.0.1', () => console.log(`The board is at ${SITE}`));
