/** The page's list of replicas shows every warning, in a real browser. */

import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { build } from 'esbuild';
import type { Page } from 'playwright-core';
import { UNHEALTHY } from '../unhealthy-statuses.js';
import { closePages, executablePath, sharedBrowser } from './browser.js';

/** No real cluster has all faults on demand, so the view gets each status directly. */
const SCRIPT = `
  import { h, render } from 'preact';
  import { Diagram } from '../diagram.js';
  import { Starts } from '../starts.js';
  import { ReplicasView } from './replicas-view.js';
  window.textOf = (status) => {
    const cluster = { status, isCurrent: true, disturbed: null, diagram: new Diagram(), starts: new Starts(), shownBranches: [], shortened: (each) => each };
    render(h(ReplicasView, { cluster }), document.body);
    return document.querySelector('.warnings').innerText;
  };`;

describe('the warnings on the page', () => {
  let page: Page;

  before(async function () {
    if (executablePath === undefined) return this.skip();
    const resolveDir = fileURLToPath(new URL('../../../../src/tools/page/view', import.meta.url));
    const stdin = { contents: SCRIPT, resolveDir };
    const { outputFiles } = await build({ stdin, bundle: true, write: false });
    page = await (await sharedBrowser()).newPage();
    await page.addScriptTag({ content: outputFiles[0]?.text ?? '' });
  });

  after(closePages);

  for (const [kind, [status, ...phrases]] of Object.entries(UNHEALTHY)) {
    it(`show the row "${kind}"`, async () => {
      const text = await page.evaluate<string>(`textOf(${JSON.stringify(status)})`);
      for (const phrase of phrases) expect(text).to.include(phrase);
    });
  }
});
