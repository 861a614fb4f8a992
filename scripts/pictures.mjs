/**
 * `npm run pictures [NAME…]` renews the pictures in docs/pictures. It starts clusters of its own on free ports, and
 * uses their pages in Chromium and the terminal client in tmux.
 */

import { execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';

const UNUSED_URL = 'http://127.0.0.1:9';

const root = fileURLToPath(new URL('..', import.meta.url));
const pictures = join(root, 'docs/pictures');
const executablePath = (process.env.PATH ?? '')
  .split(delimiter)
  .map((folder) => join(folder, 'chromium'))
  .find(existsSync);
if (executablePath === undefined) throw new Error('chromium is needed, and is not installed');

/** Resolves with the page's address once the cluster is ready. */
function startCluster(service, size) {
  const words = ['up', ...size, '--no-client', '--ephemeral', '--service', service];
  // The pictures need no postcode lookup, so the cluster must not reach the public services.
  if (service === 'hungry') words.push('--postcodes-io', UNUSED_URL, '--getthedata', UNUSED_URL);
  const up = spawn(process.execPath, [join(root, 'dist/src/program/main.js'), ...words]);
  let said = '';
  return new Promise((resolve, reject) => {
    up.stderr.on('data', (text) => {
      said += text;
      const address = /^page (.*)$/m.exec(said)?.[1];
      if (address !== undefined && /^ready$/m.test(said)) resolve({ up, address });
    });
    up.once('exit', () => reject(new Error(said)));
  });
}

async function photograph(service, name, act, size = ['2', '4'], height = 720) {
  const { up, address } = await startCluster(service, size);
  const browser = await chromium.launch({ executablePath });
  try {
    const page = await browser.newPage({ viewport: { width: 1280, height } });
    await page.goto(address);
    await act(page);
    await page.evaluate('document.activeElement?.blur(); scrollTo(0, 0)');
    await page.screenshot({ path: join(pictures, `${name}.png`) });
  } finally {
    await browser.close();
    up.kill();
  }
}

async function rateFilms(page) {
  await page.waitForSelector('[data-replica=rm-4]');
  for (const [film, stars] of Object.entries({
    'Toy Story': 4.5,
    Casablanca: 5,
    'The Matrix': 4,
  })) {
    await page.selectOption('.operations select', 'rate');
    await page.fill('[name=film]', film);
    await page.click('[role=option]');
    await page.fill('[name=rating]', `${stars}`);
    await page.click('.operations [type=submit]');
    await page.waitForSelector(`.results li:first-child code:has-text("rating=${stars}")`);
  }
  await page.waitForSelector('text=All have the same state.');
  // A selection pauses the diagram, so the last events must be in view first.
  await page.waitForTimeout(1000);
  await page.focus('canvas');
  while ((await page.$('.way')) === null) await page.keyboard.press('ArrowLeft');
  // The start may have been too much for a slow machine.
  await page.waitForSelector('.status.overloaded', { state: 'detached' });
}

async function orderFood(page) {
  for (const dish of ['Charred Leeks', 'Harbour Crab Toast']) {
    await page.click(`button[aria-label="Add ${dish}"]`);
  }
  await page.selectOption('.cart select', 'collect');
  await page.getByLabel('Tip in pounds').fill('1.50');
  await page.click('button:text("Order for")');
  await page.waitForSelector('text=Thank you!');
  await page.click('button[aria-label="Add Squeaky Halloumi Fingers"]');
  await page.waitForSelector('button:text("Order for")');
}

async function cutOffRegion(page) {
  const other = await page.context().browser().newPage();
  await other.goto(await page.getAttribute('[data-frontend=fe-2] a', 'href'));
  await page.click('[data-zone=region-3] button:text("Cut off region")');
  await page.waitForSelector('[data-frontend=fe-3] a', { state: 'detached' });
  for (const [amount, each] of [page, other, page].entries()) {
    await each.selectOption('.operations select', 'add');
    await each.fill('[name=key]', 'visitors');
    await each.fill('[name=amount]', `${amount + 1}`);
    await each.click('.operations [type=submit]');
    await each.waitForSelector(`.results li:first-child code:has-text("amount=${amount + 1}")`);
  }
  await page.waitForSelector('[data-replica=rm-5] .timestamp:has-text("rm-4:2")');
  // Events reach the diagram a moment later.
  await page.waitForTimeout(1000);
}

/** Lets a stale replica answer in the terminal client, and returns the screen with its escape sequences. */
async function captureTerminal() {
  const tmux = (...words) =>
    execFileSync('tmux', ['-u', '-L', `hearsay-pictures-${process.pid}`, ...words], {
      encoding: 'utf8',
    });
  const type = async (keys, awaited) => {
    // The client takes a burst of keys for pasted text.
    for (const key of keys) {
      tmux('send-keys', key);
      await sleep(100);
    }
    for (let tries = 0; !awaited.test(tmux('capture-pane', '-p')); tries++) {
      if (tries === 600)
        throw new Error(`the screen lacks ${awaited}:\n${tmux('capture-pane', '-p')}`);
      await sleep(100);
    }
  };
  const size = ['-x', '110', '-y', '32'];
  tmux(
    '-f',
    '/dev/null',
    'new-session',
    '-d',
    '-c',
    root,
    ...size,
    './launch.sh 2 4 42 --ephemeral',
  );
  try {
    await type([], /Send an update and watch/);
    await type(['s'], /set rm-1 to/);
    await type(['End', 'x'], /rm-4 is cut off/);
    await type(['Escape', ...Array(10).fill('Down'), 'Enter', 't', 'o', 'y'], /▸ +1 +Toy Story/);
    await type(['Enter', '4', '.', '5', 'Enter'], /2 records behind/);
    await type(['F7'], /rm-4 +fetch ← [^]*is current at/);
    return tmux('capture-pane', '-p', '-e');
  } finally {
    tmux('kill-server');
  }
}

const COLOURS = [
  '#1e1e1e',
  '#f47067',
  '#57ab5a',
  '#daaa3f',
  '#539bf5',
  '#c297ff',
  '#39c5cf',
  '#d4d4d4',
];

/** Turns a screen into HTML. It knows only the attributes that the client uses. */
function htmlOf(screen) {
  let look = {};
  const spans = screen.split('\x1b[').map((part, index) => {
    const [, codes = '', text = part] = (index > 0 && /^([\d;]*)m(.*)/s.exec(part)) || [];
    for (const code of codes.split(';').map(Number)) {
      if (code === 0) look = {};
      else if (code < 10) look[code] = true;
      else if (code < 40 || code >= 90) look.colour = COLOURS[code % 10];
    }
    const { 1: isBold, 4: isUnderlined, 7: isInverse, colour = COLOURS[7] } = look;
    const style = [
      isInverse ? `color:${COLOURS[0]};background:${colour}` : `color:${colour}`,
      isBold ? 'font-weight:bold' : '',
      isUnderlined ? 'text-decoration:underline' : '',
    ];
    return `<span style="${style.join(';')}">${text.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</span>`;
  });
  const style = `display:inline-block;padding:12px;background:${COLOURS[0]};font:17px/20px 'DejaVu Sans Mono',monospace`;
  return `<pre style="${style}">${spans.join('')}</pre>`;
}

async function photographTerminal(name) {
  const html = htmlOf(await captureTerminal());
  const browser = await chromium.launch({ executablePath });
  try {
    const page = await browser.newPage();
    await page.setContent(html);
    await page.locator('pre').screenshot({ path: join(pictures, `${name}.png`) });
  } finally {
    await browser.close();
  }
}

async function showWaitingQuery(page) {
  await page.click('text=Playground');
  await page.getByLabel('Situation').selectOption('fetch');
  while ((await page.locator('[data-topic=waits]').count()) === 0) await page.click('text="Next"');
  await sleep(500);
}

async function browseFilms(page) {
  await page.selectOption('.operations select', 'rate');
  await page.click('.replicas h2 button');
  await page.click('.tabs :text("Tables")');
  await page.click('.tables nav :text-is("movies")');
  await page.getByRole('searchbox').fill('story');
  await page.keyboard.press('Enter');
  await page.click('.tables th :text-is("title")');
  await sleep(2000);
  await page.getByLabel('Fill the form').nth(2).click();
  await sleep(1000);
}

const PICTURES = {
  console: (name) => photograph('movies', name, browseFilms, ['1', '3']),
  gossip: (name) => photograph('movies', name, rateFilms),
  order: (name) => photograph('hungry', name, orderFood),
  regions: (name) => photograph('kv', name, cutOffRegion, ['--regions', '3'], 1100),
  playground: (name) => photograph('kv', name, showWaitingQuery, ['1', '1'], 720),
  terminal: photographTerminal,
};

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PICTURES);
const unknown = names.find((name) => !Object.hasOwn(PICTURES, name));
if (unknown !== undefined)
  throw new Error(
    `there is no picture ${unknown}; choose from ${Object.keys(PICTURES).join(', ')}`,
  );
mkdirSync(pictures, { recursive: true });
for (const name of names) await PICTURES[name](name);
