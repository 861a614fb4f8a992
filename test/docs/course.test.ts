import { expect } from 'chai';
import { filesIn, prose, read } from './pages.js';

const numbersIn = (text = ''): string[] => Array.from(text.matchAll(/(?<=\n)\d+\. /g), ([n]) => n);

describe('the course', () => {
  const chapters = filesIn('docs/course', '.md').filter((page) => read(page).includes('## Try it'));

  it('answers each exercise', () => {
    expect(chapters).to.have.length.above(7);
    const answers = read('docs/course/answers.md').split(/^## /m);
    for (const page of chapters) {
      const [title = ''] = read(page).slice('# '.length).split('\n');
      const asked = numbersIn(prose(page).split('## Try it')[1]);
      expect(asked, page).not.to.deep.equal([]);
      expect(numbersIn(answers.find((text) => text.startsWith(`${title}\n`))), page).to.deep.equal(
        asked,
      );
    }
  });

  it('runs no tool that a launch leaves out', () => {
    // `npm run` installs the development tools first, and npx does not.
    for (const page of filesIn('docs/course', '.md'))
      expect(read(page), page).not.to.match(/\bnpx (?!hearsay)|dist\/src\/main\.js/);
  });
});
