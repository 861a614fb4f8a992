/** Generates completion scripts from the declarations of the commands. zsh runs the script of bash. */

import { argument, type Syntax, syntaxOf } from '../../platform/flags/options.js';
import { oneOf } from '../../platform/flags/values.js';
import { services } from '../../services/registry.js';
import { command, loadAll } from '../cli/command.js';
import { shownTableOf } from '../cli/help.js';

export const completionCommand = command({
  about: 'prints a shell script that completes commands, flags and operations',
  notes: ["The script's first line shows how to install it."],
  options: {
    shell: argument('bash|zsh|fish', 'the shell', oneOf(['bash', 'zsh', 'fish'])).required(),
  },

  async run({ shell }, { stdout }, commands) {
    const all = (await loadAll(commands)).map(([name, declared]): Completed => {
      const syntax = withOperations(name, syntaxOf(shownTableOf(declared)));
      const flags = syntax.filter(({ kind }) => kind === 'flag');
      const words = candidatesFor(...syntax.filter(({ kind }) => kind !== 'flag'));
      return { name, about: declared.about, flags, words };
    });
    stdout.write(`${HEADERS[shell]}\n${shell === 'fish' ? fish(all) : bash(all)}\n`);
    return 0;
  },
});

const HEADERS = {
  bash: '# Completes hearsay. In ~/.bashrc: source <(hearsay completion bash)',
  zsh:
    '# Completes hearsay. In ~/.zshrc: source <(hearsay completion zsh)\n' +
    'autoload -Uz compinit bashcompinit && compinit && bashcompinit',
  fish: '# Completes hearsay. In config.fish: hearsay completion fish | source',
};

type Candidates = readonly string[] | 'file' | 'folder';

interface Completed {
  readonly name: string;
  readonly about: string;
  readonly flags: readonly Syntax[];
  readonly words: Candidates;
}

function candidatesFor(...syntax: readonly Syntax[]): Candidates {
  const suggested = unique(syntax.flatMap(({ suggestions }) => suggestions));
  if (suggested.length > 0) return suggested;
  if (syntax.some(({ placeholder }) => placeholder?.includes('FILE'))) return 'file';
  return syntax.some(({ placeholder }) => placeholder === 'DIR') ? 'folder' : [];
}

const operations = [...services.values()].flatMap((service) => service.operations);

/** Lets `query` and `update` suggest the built-in operations. Their own declarations lack those, so that they load no engine. */
export function withOperations(command: string, syntax: readonly Syntax[]): Syntax[] {
  const suggestions = operations.filter(({ kind }) => kind === command).map(({ name }) => name);
  return syntax.map((word, at) =>
    at === 0 && suggestions.length > 0 ? { ...word, suggestions } : word,
  );
}

/**
 * Returns an operation's arguments in the form `movieId=`. Several services may share the operation's
 * name.
 */
const argumentsOf = (operation: string): string[] =>
  unique(
    operations
      .filter(({ name }) => name === operation)
      .flatMap((each) => each.arguments.map(({ name }) => `${name}=`)),
  );

const unique = (words: readonly string[]): string[] => [...new Set(words)];

/** Generates a function that matches on the word's position, the command and the previous word. */
function bash(all: readonly Completed[]): string {
  const names = all.map(({ name }) => name);
  const values = all.flatMap(({ name, flags }) =>
    flags
      .filter(({ placeholder }) => placeholder !== null)
      .map((flag): Case => [`*'|${name}|${flag.name}'`, bashCandidates(candidatesFor(flag))]),
  );
  const commands = all.flatMap(({ name, flags, words }): Case[] => {
    const flagNames = [...flags.map((flag) => flag.name), '--help'];
    const offer = bashCandidates(words, flagNames);
    if (name !== 'query' && name !== 'update') return [[`*'|${name}|'*`, offer]];
    return [
      [`'2|${name}|'*`, offer],
      [`*'|${name}|'*`, `${bashCandidates([], flagNames)} operation="\${COMP_WORDS[2]}"`],
    ];
  });
  const known = unique(operations.map(({ name }) => name)).map(
    (name) => [name, `words="$words ${argumentsOf(name).join(' ')}"`] as const,
  );
  return `_hearsay() {
  local current="\${COMP_WORDS[COMP_CWORD]}" words='' names='' operation=''
  case "$COMP_CWORD|\${COMP_WORDS[1]}|\${COMP_WORDS[COMP_CWORD-1]}" in
    '1|'*) words='${[...names, 'help'].join(' ')}' ;;
    *'|help|'*) words='${names.join(' ')}' ;;
${bashCases(values)}
${commands.map((each) => bashCases([each])).join('\n')}
  esac
  case "$operation" in
${bashCases(known)}
  esac
  # Offer files once the word looks like a path: --service takes names and files.
  case "$current" in ./* | ../* | /*) names="\${names:--f}" ;; esac
  COMPREPLY=($(compgen -W "$words" -- "$current"))
  if [ -n "$names" ]; then
    local IFS=$'\\n'
    COMPREPLY=("\${COMPREPLY[@]}" $(compgen "$names" -- "$current"))
    compopt -o filenames 2>/dev/null
  fi
  case "\${COMPREPLY[*]}" in *=) compopt -o nospace 2>/dev/null ;; esac
}
complete -F _hearsay hearsay`;
}

type Case = readonly [pattern: string, does: string];

/** Formats the branches of a case statement. Patterns with the same action share a branch. */
function bashCases(cases: readonly Case[]): string {
  const patterns = new Map<string, string[]>();
  for (const [pattern, does] of cases) {
    patterns.set(does, [...(patterns.get(does) ?? []), pattern]);
  }
  return [...patterns].map(([does, all]) => `    ${all.join(' | ')}) ${does} ;;`).join('\n');
}

function bashCandidates(candidates: Candidates, flags: readonly string[] = []): string {
  const words = typeof candidates === 'string' ? flags : [...flags, ...candidates];
  const names = candidates === 'file' ? ' names=-f' : candidates === 'folder' ? ' names=-d' : '';
  return `words='${words.join(' ')}'${names}`;
}

function fish(all: readonly Completed[]): string {
  const lines = all.flatMap(({ name, about, flags, words }) => {
    const inCommand = `complete -c hearsay -n '__fish_seen_subcommand_from ${name}'`;
    return [
      `complete -c hearsay -n __fish_use_subcommand -a ${name} -d ${quoted(about)}`,
      `${inCommand} ${fishCandidates(words)}`,
      ...flags.map((flag) => {
        const value = flag.placeholder === null ? '' : ` -x ${fishCandidates(candidatesFor(flag))}`;
        return `${inCommand} -l ${flag.name.slice(2)}${value} -d ${quoted(flag.about)}`;
      }),
    ];
  });
  return ['complete -c hearsay -f', ...lines].join('\n');
}

/** Offers files once the word looks like a path. */
const FISH_PATH =
  '(string match -q "*/*" -- (commandline -ct); and __fish_complete_path (commandline -ct))';

function fishCandidates(candidates: Candidates): string {
  if (candidates === 'file') return "-a '(__fish_complete_path)'";
  if (candidates === 'folder') return "-a '(__fish_complete_directories)'";
  return `-a '${candidates.join(' ')} ${FISH_PATH}'`;
}

const quoted = (text: string): string =>
  `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`;
