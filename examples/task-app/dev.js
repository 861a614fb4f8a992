// Runs the cluster, the page and a login that accepts every name. Use it only on your own machine.
// Node runs this file directly, so its types are comments.

import { execFileSync, spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { createToken } from 'hearsay';
import { createLogger, createServer, preview } from 'vite';
import { z } from 'zod';

// In a workspace, the package lies in a parent folder.
const manifest = new URL(import.meta.resolve('hearsay/package.json'));
const { bin } = JSON.parse(readFileSync(manifest, 'utf8'));
const HEARSAY = fileURLToPath(new URL(bin.hearsay, manifest));
const KEY = 'dev.key';

/** Starts a cluster that reloads the service, and returns the URL of its front end. */
function startCluster() {
  if (!existsSync(KEY)) execFileSync(process.execPath, [HEARSAY, 'key', 'make', KEY], { stdio: 'pipe' });
  const words = ['up', '1', '1', '--watch', '--service', 'service.ts', '--data', 'data', '--token-key', KEY];
  if (existsSync('jobs.ts')) words.push('--jobs', 'jobs.ts');
  const cluster = spawn(process.execPath, [HEARSAY, ...words], { stdio: ['inherit', 'inherit', 'pipe'] });
  cluster.on('close', (status) => process.exit(status ?? 1));
  process.on('exit', () => cluster.kill());
  // Ctrl-C reaches the cluster too, and this process waits for its clean stop.
  process.on('SIGINT', () => {});
  process.on('SIGTERM', () => process.exit());
  return new Promise((resolve) => {
    let url = '';
    createInterface(cluster.stderr).on('line', (line) => {
      // That link lacks a token. The console's own link follows Vite's.
      if (!line.startsWith('page ')) console.error(line);
      url = /^fe-1 pid \d+ (\S+)/.exec(line)?.[1] ?? url;
      if (line === 'ready') resolve(url);
    });
  });
}

/**
 * @param {import('node:http').IncomingMessage} request
 * @param {import('node:http').ServerResponse} response
 */
async function answerLogin(request, response) {
  if (request.url === '/token') {
    const user = decodeURIComponent(/\btask-app-user=([^;]*)/.exec(request.headers.cookie ?? '')?.[1] ?? '');
    if (user === '') return response.writeHead(401).end();
    // If your service declares claims, add them here.
    return response.end(await createToken({ keyFile: KEY, user, claims: {} }));
  }
  // A logout has no user, and so empties the cookie.
  const { user } = z.object({ user: z.string().trim().default('') }).parse(await json(request));
  const cookie = `task-app-user=${encodeURIComponent(user)}; Path=/auth; Max-Age=604800; HttpOnly; SameSite=Strict`;
  return response.setHeader('Set-Cookie', cookie).end();
}

/** @param {{ middlewares: import('vite').Connect.Server }} server */
function addLogin({ middlewares }) {
  middlewares.use('/auth', (request, response, next) => void answerLogin(request, response).catch(next));
}

/** Shortens the proxy's stack traces, because the cluster refuses connections during each reload. */
function createQuietLogger() {
  const logger = createLogger();
  const logError = logger.error.bind(logger);
  logger.error = (text, options) =>
    /proxy.*ECONN(REFUSED|RESET)/s.test(text) ? logger.warnOnce('The page waits while the cluster restarts.') : logError(text, options);
  return logger;
}

const { values } = parseArgs({ options: { preview: { type: 'boolean' }, port: { type: 'string' } } });
const frontend = await startCluster();
/** @type {import('vite').CommonServerOptions} */
const options = {
  host: '127.0.0.1',
  port: values.port === undefined ? undefined : Number(values.port),
  proxy: { '^/db(/|$)': { target: frontend, ws: true, rewrite: (path) => path.slice('/db'.length) } },
};
const plugins = [{ name: 'login', configureServer: addLogin, configurePreviewServer: addLogin }];
const config = { plugins, server: options, preview: options, clearScreen: false, customLogger: createQuietLogger() };
const server = values.preview ? await preview(config) : await (await createServer(config)).listen();
server.printUrls();
// Only this cluster knows dev.key, so the token opens no other.
const token = await createToken({ keyFile: KEY, user: 'developer', role: 'admin', claims: {}, ttlSeconds: 30 * 86_400 });
console.log(`  ➜  Console: ${frontend.replace('ws:', 'http:')}/#token=${token}`);
