/** Command lines that are refused: what is wrong with each, in the words of the message. */

import { expect } from 'chai';
import { optionsOf, refusalOf } from './command-line.js';

const PLAIN = 'replica --name rm-1 --listen 127.0.0.1:7200 --service kv';
const REPLICA = `${PLAIN} --members`;
const FRONTEND = 'frontend --name fe-1 --listen 127.0.0.1:7100 --service kv';
const HUNGRY = 'frontend --name fe-1 --listen 127.0.0.1:7100 --service hungry';

describe('reading a wrong command line', () => {
  const refused: Readonly<Record<string, string>> = {
    '': 'a command is missing',
    upp: 'there is no command "upp"; did you mean up',
    reset: 'there is no command "reset"; ',
    restore: 'the file to restore is missing',
    'backup a b': 'unexpected argument "b"',
    retire: 'the name of the replica to retire is missing',
    'retire RM3': 'NAME, the name of the replica to retire, must be a lower-case letter',
    'retire rm-3 rm-4': 'unexpected argument "rm-4"',
    'client 7 --user 8': 'the user is named twice, "7" and --user "8"',
    'client --discover nowhere://h': 'nowhere:// is not known',
    'client --discover dns://h:1 --frontend h:1': '--frontend cannot be combined with --discover',
    'help upp': 'there is no command "upp"',
    'up 0 4': 'FE, the number of front ends, must be a whole number from 1 to 16, not "0"',
    'up a b': 'FE, the number of front ends, must be a whole number from 1 to 16, not "a"',
    'up 2 0': 'RM, the number of replicas, must be a whole number from 1 to 16, not "0"',
    'up --slow 501': '--slow must be a whole number from 0 to 500, not "501"',
    'up --regions 1': 'from 2 to 8, not "1"',
    'up 1 2 --regions 3': '3 regions need at least 3 replicas',
    'up --round-trip 50': '--round-trip needs regions',
    'up --regions 3 --slow 500': 'may be at most 500 ms',
    'up 17': 'from 1 to 16, not "17"',
    'up 1 17': 'from 1 to 16, not "17"',
    'up 1.5': 'not "1.5"',
    'up 1e1': 'not "1e1"',
    'up -1 4': 'up has no flag -1',
    'up 1 3 42 43': 'unexpected argument "43"',
    'up --imprt x': 'up has no flag --imprt; did you mean --import?',
    'up --Data x': 'did you mean --data?',
    'up --data': '--data needs a value: --data DIR',
    'up --data=': '--data needs a value',
    'up --data --ephemeral': '--data needs a value',
    'up --data a --data b': '--data is given twice',
    'up --ephemeral --data a': '--ephemeral cannot be combined with --data',
    'up --ephemeral --state postgres://h/d': '--ephemeral cannot be combined with --state',
    'up --state mysql://h/d':
      '--state must be memory, disk or a URL such as postgres://user@host:5432/database, not "mysql://h/d"',
    'up --no-client=yes': '--no-client takes no value, not "yes"',
    'up --gossip-log maybe': '--gossip-log must be on or off, not "maybe"',
    'up --getthedata http://h:1': 'service movies does not use --getthedata',
    'up --service films --getthedata http://h:1': 'there is no service "films"',
    [`${FRONTEND} --join h:1 --postcodes-io http://h:1`]: 'service kv does not use --postcodes-io',
    [`${HUNGRY} --join h:1 --postcodes-io nowhere`]:
      '--postcodes-io must be an address such as https://api.postcodes.io, not "nowhere"',
    [`${REPLICA} rm-1=h:1 --ephemeral --admin boss`]: 'replica has no flag --admin',
    'up --admin=': '--admin needs a value: --admin USER',
    query: 'the name of the query is missing',
    'query get key=a --timeout 0': '--timeout must be a whole number from 1 to 600000, not "0"',
    'query get key=a --timeout 600001': 'not "600001"',
    'update put key=a --timeout 60001': 'not "60001"',
    'query get key=a --consistency stale': 'must be causal, fresh or auto, not "stale"',
    'update set key=a --min-copies 3': '--min-copies must be 1 or 2, not "3"',
    'query get --frontend nowhere': '--frontend must be HOST:PORT',
    'query get --frontend a:1,a:1': '--frontend names a:1 twice',
    'query get --frontend h:65536': '--frontend must be HOST:PORT',
    'client 1 2': 'unexpected argument "2"',
    'status rm-1': 'active|overloaded|offline|random|auto',
    'status rm-1 asleep': 'must be active, overloaded, offline, random or auto, not "asleep"',
    'status RM1 auto': 'NAME, the replica to change, must be a lower-case letter',
    'log --since yesterday':
      '--since must be a length of time such as 30s, 5m or 2h, not "yesterday"',
    'log --kind rumour':
      '--kind must be update, query, gossip, fetch, order, members or process, not "rumour"',
    'log --format xml': '--format must be text, json or shiviz, not "xml"',
    'log now': 'unexpected argument "now"',
    'import --data d': 'the folder or file to import is missing',
    'import folder': '--data DIR is missing',
    [`${REPLICA} rm-2=h:1 --data d`]: '--members must include this replica, rm-1',
    [`${REPLICA} rm-1=h:1`]: 'replica needs --data DIR or --ephemeral',
    [`${REPLICA} rm-1=h:1,rm-1=h:2 --data d`]: '--members names rm-1 twice',
    [`${REPLICA} rm-1=h:1,rm-2=h:1 --data d`]: '--members names h:1 twice',
    [`${REPLICA} h:1 --data d`]: '--members must be NAME=HOST:PORT,…, not "h:1"',
    [`${REPLICA} rm-1=h:1 --data d --gossip-interval 0`]:
      '--gossip-interval must be a whole number',
    [`${FRONTEND} --join h:1 --clock-offset soon`]:
      '--clock-offset must be a whole number from -315360000000 to 315360000000, not "soon"',
    [`${FRONTEND} --join h:1 --clock-offset 315360000001`]: 'not "315360000001"',
    [`${FRONTEND} --join h:1 --clock-offset=-0`]: 'not "-0"',
    'replica --listen h:1': '--name NAME is missing',
    [`${PLAIN} --ephemeral`]: 'replica needs --init, --join, --discover or --members',
    [`${PLAIN} --ephemeral --join h:1 --discover dns://h:1`]:
      '--join cannot be combined with --discover',
    [`${REPLICA} rm-1=h:1 --ephemeral --join h:1`]: '--members cannot be combined with --join',
    [`${REPLICA} rm-1=h:1 --ephemeral --init`]: '--members cannot be combined with --init',
    [`${REPLICA} rm-1=h:1 --ephemeral --replace`]: '--members cannot be combined with --replace',
    [`${PLAIN} --ephemeral --replace`]: 'replica needs --init, --join, --discover or --members',
    toString: 'there is no command "toString"',
    [`${FRONTEND} --join h:1 --tls-ca c`]: 'TLS needs both --tls-cert and --tls-key',
    [FRONTEND]: 'frontend needs --join, --discover or --members',
    [`${FRONTEND} --members rm-1=h:1 --join h:1`]: '--members cannot be combined with --join',
  };
  for (const [line, message] of Object.entries(refused)) {
    it(`refuses: ${line}`, async () => {
      expect(await refusalOf(optionsOf(line))).to.include(message);
    });
  }

  it('refuses --history-size without --keep-history, except at a branch, which always keeps a history', async () => {
    const line =
      'serve --name a --listen h:1 --client-listen h:2 --data d --join h:3 --service kv --history-size 1MiB';
    expect(await refusalOf(optionsOf(line))).to.include('--history-size needs --keep-history');
    expect(await optionsOf(`${line} --branch`)).to.include({ historyBytes: 2 ** 20 });
  });
});
