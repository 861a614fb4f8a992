/** An installation has only the declared dependencies, so it lacks `pg`. */

import { expect } from 'chai';
import { installPacked } from './packed.js';
import { ProjectCopy } from './project-copy.js';

describe('an installation without pg', () => {
  const project = new ProjectCopy([]);
  after(() => project.remove());

  it('names the command that a state in PostgreSQL needs', async () => {
    const words =
      'serve --name rm-1 --init --service kv --data data --listen 127.0.0.1:0 --client-listen 127.0.0.1:0';
    const { status, stderr } = await project.run(process.execPath, [
      await installPacked(project),
      ...words.split(' '),
      '--state=postgres://127.0.0.1:1/shop',
    ]);
    expect(stderr).to.include('needs the package pg: run "npm install pg"');
    expect(status).to.equal(4);
  });
});
