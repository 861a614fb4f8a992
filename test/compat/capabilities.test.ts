import { expect } from 'chai';
import { CLUSTER_VERSIONS, HEARSAY_VERSION, RELEASES } from '../../src/compat/capabilities.js';
import type { Field } from '../../src/wire/fields.js';
import { MESSAGES } from '../../src/wire/messages.js';
import { NEWEST_PROTOCOL } from '../../src/wire/versions.js';
import { filesIn, read, tableRows } from '../docs/pages.js';
import { versionChecksIn } from './version-checks.js';

/** Each codec rejects a format that it cannot read. */
const CODECS = [
  'src/wire/',
  'src/engine/sqlite/pages/disk-files.ts',
  'src/offline/log/format.ts',
  'src/platform/transport/lanes.ts',
  'src/server/replica/disk/snapshot.ts',
  'src/server/storage/backup-file.ts',
  'src/server/storage/initial-state.ts',
  'src/server/storage/replica-directory.ts',
  'src/tools/archive/archive-folder.ts',
];

/** Counts the messages and their fields that a peer of this version may receive. */
function sizeOf(protocol: number): [messages: number, fields: number] {
  const known = Object.values(MESSAGES).filter(({ since }) => since <= protocol);
  const fields = known.flatMap((each) =>
    'shape' in each ? Object.values<Field<unknown>>(each.shape) : [],
  );
  return [known.length, fields.filter(({ added }) => (added?.version ?? 0) <= protocol).length];
}

describe('the table of releases', () => {
  it('ends with the versions of this program', () => {
    const newest = { protocol: NEWEST_PROTOCOL, cluster: CLUSTER_VERSIONS[1] };
    expect(Object.values(RELEASES).at(-1)).to.deep.equal(newest);
  });

  it('is in docs/internals/protocol.md', () => {
    const rows = tableRows('docs/internals/protocol.md').map((cells) =>
      cells.join(' ').replace(/\d to /g, ''),
    );
    for (const [name, { protocol, cluster }] of Object.entries(RELEASES))
      if (name !== 'next') expect(rows).to.include(`${name} ${protocol} ${cluster}`);
  });
});

describe('the version that processes report', () => {
  it('has a row in the table of releases, and so needs a frozen protocol', () => {
    expect(Object.keys(RELEASES).findLast((name) => name !== 'next')).to.equal(HEARSAY_VERSION);
  });

  it('is that of the package, and leads the changelog', () => {
    for (const file of ['package.json', 'package-lock.json'])
      expect(JSON.parse(read(file)), file).to.have.property('version', HEARSAY_VERSION);
    expect(/^## (\d\S+)/m.exec(read('CHANGELOG.md'))?.[1]).to.equal(HEARSAY_VERSION);
  });
});

describe('a new message or field', () => {
  it('has a version that this program speaks', () => {
    expect(sizeOf(NEWEST_PROTOCOL)).to.deep.equal(sizeOf(Number.POSITIVE_INFINITY));
  });
});

describe('a comparison with a protocol, cluster or format version', () => {
  it('occurs only in src/compat and in the codecs', () => {
    const others = [...filesIn('src', '.ts'), ...filesIn('src', '.tsx')].filter(
      (path) => !['src/compat/', ...CODECS].some((allowed) => path.startsWith(allowed)),
    );
    expect(others.flatMap((path) => versionChecksIn(path, read(path)))).to.deep.equal([
      // The primary raises the cluster version (rules I). This concerns no particular release.
      'src/replica/members/propose.ts: highest with version',
      // These are versions of the user's service.
      'src/tools/reload/trial-main.ts: progress.since with service.version)',
    ]);
  });

  it('is found in each usual form', () => {
    for (const code of [
      'if (hello.protocol[1] < 4)',
      '(hello?.protocol[1] ?? 0) >=\n  MESSAGES.ping.since',
      'configuration.version < FIRST',
      'if (version >= 3)',
      'peer.versions[1] > 2',
      'header.format !== 1',
    ])
      expect(versionChecksIn('src/server/a.ts', code), code).to.have.length(1);
  });
});
