/** With `skipLibCheck`, a declaration that the package lacks silently becomes `any` in a user's program. */

import { posix } from 'node:path';
import { expect } from 'chai';
import { read } from '../docs/pages.js';

const captured = (text: string, pattern: RegExp): string[] =>
  Array.from(text.matchAll(pattern), ([, found = '']) => found);

describe('the list of packed files', () => {
  it('has every declaration that an entry point imports', () => {
    const { exports, files } = JSON.parse(read('package.json')) as {
      exports: object;
      files: string[];
    };
    const needed = new Set(captured(JSON.stringify(exports), /"\.\/([^"]+\.d\.ts)"/g));
    for (const file of needed) {
      for (const path of captured(read(file), /(?:from |import\()['"](\.[^'"]*)\.js['"]/g))
        needed.add(posix.join(file, '..', `${path}.d.ts`));
    }
    expect(needed).to.include('dist/src/engine/service/service.d.ts');
    const patterns = files.filter((pattern) => !pattern.startsWith('!'));
    const isPacked = (file: string) => patterns.some((pattern) => posix.matchesGlob(file, pattern));
    expect([...needed].filter((file) => !isPacked(file))).to.deep.equal([]);
  });
});
