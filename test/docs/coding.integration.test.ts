/** Follows the coding pages in one project, as a reader would. vite.integration.test.ts runs the pages that need a browser. */

import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { expect } from 'chai';
import { runCommand } from '../tools/cli/run-command.js';
import { CODING_PAGES, hasPrograms, PRELUDES } from './coding-pages.js';
import { ExampleProject, portFor } from './example-project.js';
import { blocks, filesIn } from './pages.js';

async function asAnn(line: string): Promise<string> {
  const { status, stdout, stderr } = await runCommand(...line.split(' '), '--user', 'ann');
  expect(status, stderr).to.equal(0);
  return stdout;
}

describe('the code blocks of the coding pages', () => {
  let project: ExampleProject | undefined;
  const mails: { key: unknown; mail: unknown }[] = [];
  /** The provider's next answers. */
  const statuses: number[] = [];
  const mailProvider = createServer((request, response) => {
    void json(request).then((mail) => {
      mails.push({ key: request.headers['idempotency-key'], mail });
      response.writeHead(statuses.shift() ?? 200).end();
    });
  });

  before(async function () {
    if (!hasPrograms) return this.skip();
    project = new ExampleProject(CODING_PAGES);
    await once(mailProvider.listen(portFor(8025), '127.0.0.1'), 'listening');
  });

  after(async () => {
    mailProvider.close();
    await project?.stopAll();
    project?.remove();
  });

  for (const page of CODING_PAGES) {
    it(`run as ${page} shows`, () => project?.follow(page, PRELUDES[page]));
  }

  it('send one mail for a new ticket, and repeat its key after a lost cursor', async () => {
    const mail = { to: 'desk@example.com', subject: 'Café closed' };
    const key = mails[0]?.key;
    expect(key).to.match(/:\d+$/);
    expect(mails).to.deep.equal([{ key, mail }]);
    rmSync(project?.path('mailed') ?? '');
    await project?.type('node mailer.js');
    expect(mails.slice(1)).to.deep.equal([{ key, mail }]);
  });

  it('import more rows than fit into one update', async () => {
    const rows = Array.from({ length: 600 }, (_, id) => ({
      id: `old-${id}`,
      title: 'Old',
      text: id === 0 ? 'x'.repeat(100_000) : 'é'.repeat(100),
    }));
    project?.write('old.jsonl', rows.map((row) => JSON.stringify(row)).join('\n'));
    await project?.type('node import.js acme old.jsonl');
    expect(await asAnn('query count tenant=acme')).to.equal('603\n');
  });

  it('record a rejected mail and continue, but retry after a rate limit', async () => {
    for (const title of ['Bad', 'Next'])
      await asAnn(`update open tenant=acme title=${title} text=x`);
    mails.length = 0;
    statuses.push(422, 429);
    await project?.type('node mailer.js 2>/dev/null || node mailer.js');
    expect(mails.map(({ mail }) => mail)).to.deep.equal(
      ['Bad', 'Next', 'Next'].map((subject) => ({ to: 'desk@example.com', subject })),
    );
    const rejected: unknown = JSON.parse(
      readFileSync(project?.path('rejected.jsonl') ?? '', 'utf8'),
    );
    expect(rejected).to.have.nested.property('change.args.title', 'Bad');
  });
});

describe('a page of the coding part or the reference', () => {
  /** The pages that other tests of this folder follow. */
  const OTHERS =
    /coding\/(files|react|vite)\.md|reference\/(sql|upgrades|built-in-services|cli|deployment|errors|formats|limits|metrics)\.md/;

  it('has code blocks only if a test follows it', () => {
    const unfollowed = ['docs/coding', 'docs/reference']
      .flatMap((folder) => filesIn(folder, '.md'))
      .filter((page) => !CODING_PAGES.includes(page) && !OTHERS.test(page));
    expect(unfollowed.filter((page) => blocks(page, '\\w*').length > 0)).to.deep.equal([]);
  });
});
