import { expect } from 'chai';
import { filesIn, read, tableRows } from './pages.js';

const pageOf = (heading: string): string =>
  `docs/reference/${heading === 'Source' ? 'imports' : 'library'}.md`;

/** The interfaces whose members the tables under each heading list. */
const INTERFACES = {
  Connect: ['ClientOptions', 'ConnectOptions'],
  Client: ['Client'],
  startCluster: ['ClusterOptions', 'Cluster'],
  Service: ['ServiceFields'],
  Source: ['Source', 'SeedSource'],
  Operations: [
    'OperationBase',
    'QueryFields',
    'UpdateBase',
    'CausalUpdateFields',
    'ForcedUpdateFields',
    'QueryContext',
    'CallerContext',
    'UpdateContext',
    'ApplyContext',
    'WriteTime',
  ],
};

const exportedBy = (entry: string): string[] =>
  [...read(entry).matchAll(/^export (?:(?:type )?\{|async function |interface )([^}{(<]*)/gm)]
    .flatMap(([, names = '']) => names.split(','))
    .map((name) => name.replace(/.* as /s, '').trim())
    .filter((name) => name !== '');

const namesUnder = (heading: string): string[] =>
  tableRows(pageOf(heading), heading).flatMap(([cell = '']) =>
    Array.from(cell.matchAll(/`(\w+)[^`]*`/g), ([, name = '']) => name),
  );

function membersOf(name: string, source: string): string[] {
  const [body = ''] = new RegExp(`^(?:export )?interface ${name}\\b.*?^}`, 'ms').exec(source) ?? [];
  return Array.from(body.matchAll(/^ {2}(?:readonly )?(\w+)[?:(<]/gm), ([, member = '']) => member);
}

/** These fields concern only the data of earlier releases, and so belong to upgrades.md. */
const FOR_OLD_DATA = ['editionSince', 'opensOldData'];

describe('docs/reference/library.md', () => {
  it('has every name that the library exports, and no other', () => {
    const entries = ['src/index.ts', 'src/client/exports.ts', 'src/testing.ts'];
    const exported = [...new Set(entries.flatMap(exportedBy))];
    expect(exported.length).to.be.greaterThan(40);
    expect(namesUnder('Exports').sort()).to.deep.equal(exported.sort());
  });

  // The public files come first, because internal interfaces reuse names such as Query.
  const source = [
    'src/client/api.ts',
    'src/engine/contract/contract.ts',
    'src/platform/ports/source.ts',
    ...filesIn('src', '.ts'),
  ]
    .map(read)
    .join('\n');

  for (const [heading, interfaces] of Object.entries(INTERFACES)) {
    it(`lists the members of ${interfaces.join(', ')} under "${heading}"`, () => {
      const members = interfaces.flatMap((name) => membersOf(name, source));
      const current = members.filter((member) => !FOR_OLD_DATA.includes(member));
      expect(new Set(namesUnder(heading))).to.deep.equal(new Set(current));
    });
  }

  for (const [heading, name] of [
    ['openStore', 'StoreOptions'],
    ['Store', 'Store'],
    ['Query state', 'QueryState'],
    ['Optimistic context', 'OptimisticContext'],
    ['Store status', 'StoreStatus'],
  ] as const) {
    it(`lists the members of ${name} under "${heading}"`, () => {
      const members = membersOf(name, read('src/offline/api.ts'));
      expect(namesUnder(heading).sort()).to.deep.equal(members.sort());
    });
  }
});
