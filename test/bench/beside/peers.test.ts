/** How other stores are found and set up: a setting that is missing would compare different promises. */

import { expect } from 'chai';
import { couchConfiguration, erlangArguments } from '../../../bench/beside/couchdb.js';
import { etcdWords } from '../../../bench/beside/etcd.js';
import { lastOfEach } from '../../../bench/beside/postgres-client.js';
import { postgresConfiguration } from '../../../bench/beside/postgres.js';
import { folderWith, versionFolders } from '../../../bench/beside/programs.js';
import { redisConfiguration } from '../../../bench/beside/redis.js';

describe('bench peers', () => {
  it('are found where one folder has all their programs', () => {
    const files = ['/usr/bin/initdb', '/opt/15/bin/initdb', '/opt/15/bin/postgres'];
    const find = (...folders: string[]): string | null =>
      folderWith(['initdb', 'postgres'], folders, (path) => files.includes(path));
    expect(find('/usr/bin', '/opt/15/bin')).to.equal('/opt/15/bin');
    expect(find('/usr/bin')).to.equal(null);
  });

  it('are taken in their newest version', () => {
    const read = (): string[] => ['9.6', '15', '9', 'common', '17'];
    expect(versionFolders('/opt', read)).to.deep.equal([
      '/opt/17/bin',
      '/opt/15/bin',
      '/opt/9.6/bin',
      '/opt/9/bin',
    ]);
  });

  it('Redis syncs each update, and replicas follow the primary', () => {
    const lines = (primary: number | null): string[] =>
      redisConfiguration({ port: 7501, password: 'secret', primary }).split('\n');
    expect(lines(null)).to.include.members([
      'bind 127.0.0.1',
      'port 7501',
      'requirepass secret',
      'appendonly yes',
      'appendfsync always',
    ]);
    expect(lines(null).join()).not.to.contain('replicaof');
    expect(lines(7500)).to.include.members(['masterauth secret', 'replicaof 127.0.0.1 7500']);
  });

  it('PostgreSQL syncs each transaction, and listens on this machine alone', () => {
    expect(postgresConfiguration().split('\n')).to.include.members([
      "listen_addresses = '127.0.0.1'",
      "unix_socket_directories = ''",
      'fsync = on',
      'synchronous_commit = on',
    ]);
  });

  it('PostgreSQL gets each key once in a group, with its last value', () => {
    const pairs = [
      { key: 'a', value: '1' },
      { key: 'b', value: '2' },
      { key: 'a', value: '3' },
    ];
    expect(lastOfEach(pairs)).to.deep.equal([
      ['a', 'b'],
      ['3', '2'],
    ]);
  });

  it('CouchDB listens on 127.0.0.1 alone, and starts no epmd', () => {
    const node = { port: 7500, memberPort: 7503, home: '/data', password: 'secret' };
    expect(couchConfiguration(node)).to.contain('[chttpd]\nbind_address = 127.0.0.1\n');
    expect(erlangArguments(node).split('\n')).to.include.members([
      '-start_epmd false',
      '-kernel inet_dist_use_interface {127,0,0,1}',
    ]);
  });

  it('members of etcd know each other', () => {
    const members = [
      { clientPort: 1, memberPort: 4 },
      { clientPort: 2, memberPort: 5 },
    ];
    const [first] = members;
    if (first === undefined) throw new Error('no member');
    const words = etcdWords(first, members, '/data').join(' ');
    expect(words).to.contain('--name etcd-1 --data-dir /data/etcd-1');
    expect(words).to.contain('--listen-client-urls http://127.0.0.1:1 ');
    expect(words).to.contain('etcd-1=http://127.0.0.1:4,etcd-2=http://127.0.0.1:5');
  });
});
