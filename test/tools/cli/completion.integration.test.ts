/** The completion scripts, run by the shells that they are for. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { outputOf } from './command-line.js';

/** Loads the script ($1), then completes the last of the other words, which may be empty. */
const ASKING = {
  bash: 'source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _hearsay; printf "%s\\n" "${COMPREPLY[@]}"',
  zsh: 'source "$1"; shift; emulate sh; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _hearsay; printf "%s\\n" "${COMPREPLY[@]}"',
  fish: 'source $argv[1]; complete -C $argv[2]',
};

const LINES: Readonly<Record<string, readonly string[]>> = {
  re: ['replica', 'retire', 'rebuild', 'recover', 'restore'],
  'up --ser': ['--service'],
  'up --service ': ['movies', 'kv', 'hungry'],
  'log --kind g': ['gossip'],
  'query av': ['average'],
  'update ra': ['rate'],
  'status rm-1 off': ['offline'],
  'completion z': ['zsh'],
};

/** Only of the script of bash, which zsh takes as well. */
const ARGUMENTS: Readonly<Record<string, readonly string[]>> = {
  'update rate m': ['movieId='],
  'update rate movieId=1 r': ['rating='],
  'help tr': ['trace', 'try'],
};

/** zsh finds files only where somebody really types. */
const PATHS = { 'up --service ./scr': ['./script'] };

describe('hearsay completion', () => {
  for (const shell of ['bash', 'zsh', 'fish'] as const) {
    describe(`in ${shell}`, () => {
      let folder: string;

      before(async function () {
        folder = mkdtempSync(join(tmpdir(), 'hearsay-completion-'));
        writeFileSync(join(folder, 'script'), await outputOf(['completion', shell]));
        if (spawnSync(shell, ['-c', 'true']).status === 0) return;
        // A machine for tests has to have it; others may do without.
        if (process.env.CI !== undefined) throw new Error(`this test needs ${shell}`);
        this.skip();
      });

      after(() => rmSync(folder, { recursive: true, force: true }));

      function complete(line: string): string[] {
        const typed = `hearsay ${line}`;
        const script = join(folder, 'script');
        const given =
          shell === 'fish'
            ? ['-c', ASKING.fish, script, typed]
            : ['-c', ASKING[shell], shell, script, ...typed.split(' ')];
        const env = { ...process.env, HOME: folder, ZDOTDIR: folder, XDG_CONFIG_HOME: folder };
        const { stdout, stderr } = spawnSync(shell, given, { env, cwd: folder, encoding: 'utf8' });
        expect(stderr).to.equal('');
        // fish says what each is for behind a tab; zsh chooses by what is typed after the function.
        const begun = typed.split(' ').at(-1) ?? '';
        return stdout
          .split('\n')
          .flatMap((found) => found.split('\t', 1)[0] || [])
          .filter((found) => shell !== 'zsh' || found.startsWith(begun));
      }

      const lines = {
        ...LINES,
        ...(shell === 'fish' ? {} : ARGUMENTS),
        ...(shell === 'zsh' ? {} : PATHS),
      };
      for (const [line, words] of Object.entries(lines)) {
        it(`goes on with "hearsay ${line}"`, () => {
          expect(complete(line)).to.have.members([...words]);
        });
      }
    });
  }
});
