/** Who may send a replica what, and what its core hears of it. */

import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import { refusalOfMessage } from '../../../src/server/replica/messages.js';
import type { Hello, Message, MessageKind } from '../../../src/wire/messages.js';
import { aNoOp } from '../../log/support.js';
import { KINDS } from '../../wire/arbitraries.js';

const FROM_FRONTENDS: readonly MessageKind[] = [
  ...(['update', 'query', 'cancel', 'change-members', 'recover'] as const),
  ...([
    'status-request',
    'set-status',
    'watch',
    'watch-frontends',
    'events',
    'follow-ranges',
    'get-backup',
    'get-failed-updates',
    'inspect',
    'get-faults',
    'stop-query',
    'set-credential',
    'unsettled',
    'get-changes',
    'stored-file',
    'rebuild',
  ] as const),
];
const FROM_REPLICAS: readonly MessageKind[] = [
  ...([
    'heartbeat',
    'gossip',
    'gossip-acknowledged',
    'fetch',
    'fetched',
    'offer',
    'pulling',
  ] as const),
  ...(['forward', 'forwarded', 'pre-vote', 'vote', 'vote-answered'] as const),
  ...(['prepare', 'prepare-ok', 'nack', 'get-state', 'state', 'handover'] as const),
  ...(['frozen', 'claim-granted', 'claim-refused', 'retired', 'leave', 'state-check'] as const),
  ...(['state-cut', 'snapshot-turn', 'hold-log', 'overrun', 'get-segment', 'segment'] as const),
  'signatures',
  ...(['stored-file', 'file-reply', 'file-error'] as const),
  ...(['recover-halt', 'recover-halted', 'recover-release'] as const),
  ...(['branch-report', 'branch-news', 'unsettled', 'get-failed-updates'] as const),
  ...(['status-report', 'declined'] as const),
];
const SENT: Readonly<Record<Hello['role'], readonly MessageKind[]>> = {
  client: [],
  frontend: FROM_FRONTENDS,
  replica: FROM_REPLICAS,
  joiner: ['get-snapshot'],
};

/** A message of this kind, as far as these functions look at it. */
const message = (kind: MessageKind, fields: object = {}): Message =>
  ({ kind, ...fields }) as unknown as Message;

const takesAll = { checkRecords() {}, checkEntries() {}, checkForward() {} };

describe('messages to a replica', () => {
  it('are taken from those whose business they are', () => {
    for (const kind of KINDS) {
      for (const role of ['client', 'frontend', 'replica', 'joiner'] as const) {
        const refusal = refusalOfMessage(message(kind), role, takesAll);
        if (SENT[role].includes(kind)) expect(refusal, `${kind} from a ${role}`).to.equal(null);
        else {
          expect(refusal, `${kind} from a ${role}`).to.be.instanceOf(HearsayError);
          expect(refusal?.code).to.equal('INVALID');
          expect(refusal?.message).to.contain(kind);
        }
      }
    }
  });

  it('are refused where what they bring cannot be executed', () => {
    const unsound = new HearsayError('INVALID', 'record !:1 cannot be executed here');
    const refuse = (): void => {
      throw unsound;
    };
    const entries = [aNoOp(1)];
    const carriers: [MessageKind, object, keyof typeof takesAll][] = [
      ['gossip', { records: [] }, 'checkRecords'],
      ['fetched', { records: [], entries: [] }, 'checkRecords'],
      ['fetched', { records: [], entries }, 'checkEntries'],
      ['prepare', { entries }, 'checkEntries'],
      ['state', { entries }, 'checkEntries'],
      ['forward', {}, 'checkForward'],
    ];
    for (const [kind, fields, check] of carriers) {
      const service = { ...takesAll, [check]: refuse };
      expect(refusalOfMessage(message(kind, fields), 'replica', service)).to.equal(unsound);
      expect(refusalOfMessage(message(kind, fields), 'replica', takesAll)).to.equal(null);
    }
  });

  it('do not hide a mistake of the service', () => {
    const broken = (): void => {
      throw new TypeError('not our fault');
    };
    const service = { ...takesAll, checkEntries: broken };
    expect(() =>
      refusalOfMessage(message('prepare', { entries: [] }), 'replica', service),
    ).to.throw(TypeError);
  });
});
