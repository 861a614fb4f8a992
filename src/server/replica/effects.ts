/** Performs the effects of a replica's core. Those that call the service are queued until the turn ends. */

import { unreachable } from '../../base/assert.js';
import { FatalError } from '../../base/errors.js';
import type { Name } from '../../base/ids.js';
import type { ReplicaEffect } from '../../replica/interface/effects.js';
import type { Assembly } from './assembly.js';
import { writeMetadata } from './metadata.js';
import { othersOf } from './rejoin/own-updates.js';
import { deleteUpdates, SALVAGED } from './rejoin/stored-updates.js';
import type { Work } from './work/work-queue.js';

export type EndEffect = Extract<ReplicaEffect, { kind: 'end' }>;

export function perform(
  replica: Assembly,
  effects: readonly ReplicaEffect[],
  onEnd: (effect: EndEffect) => void,
): null {
  const { links, loop, disk, work } = replica;
  let hasForced = false;
  for (const effect of effects) {
    switch (effect.kind) {
      case 'send':
        if (effect.offers === undefined) links.send(effect.link, effect.message);
        else queue(replica, effect);
        break;
      case 'append':
        disk.writer.append({ kind: 'record', record: effect.record });
        loop.flushSoon();
        break;
      case 'persist':
        disk.writer.append({ kind: 'transition', transition: effect.transition }, effect.mayLinger);
        loop.flushSoon();
        break;
      case 'apply':
        if (effect.isSecond === true) {
          replica.secondBodies.add(effect.body);
          replica.feed.history?.recorder.onSecondBody(effect.body);
        }
        queue(replica, effect);
        break;
      case 'forget':
        queue(replica, effect);
        break;
      case 'read':
        read(replica, effect);
        break;
      case 'execute':
        queue(replica, effect);
        hasForced = true;
        break;
      case 'try':
        loop.flushSoon();
        break;
      case 'history':
        replica.feed.history?.recorder.onRecord(effect);
        loop.flushSoon();
        break;
      case 'wake':
        loop.wakeAt(effect.atMs);
        break;
      case 'trace':
        replica.eventLog.note(effect.trace);
        break;
      case 'probe':
        probe(replica, effect.peer);
        break;
      case 'repaired':
        onRepaired(replica);
        break;
      case 'configured':
        replica.scheduler.soon(() => followMembers(replica));
        break;
      case 'hang-up':
        work.queue.run();
        links.flush();
        links.close(effect.link, { kind: 'normal', message: effect.message });
        break;
      case 'stand-in':
        replica.sink.say('warn', effect.message);
        replica.peerConnections.stop();
        replica.init.onStandIn?.(effect, othersOf(replica.state));
        break;
      case 'end':
        onEnd(effect);
        return null;
      case 'halt':
        loop.fail(new FatalError(effect.message));
        return null;
      default:
        unreachable(effect);
    }
  }
  // The core orders no further entry until it has the result.
  if (hasForced) work.queue.run();
  return null;
}

function read(replica: Assembly, effect: Extract<ReplicaEffect, { kind: 'read' }>): void {
  const replies = replica.rollout.repliesInsteadOf(effect.link, effect.query, effect.basis);
  if (replies === null) return queue(replica, effect);
  for (const reply of replies) replica.links.send(effect.link, reply);
}

function queue({ work, loop }: Assembly, item: Work): void {
  work.queue.add(item);
  loop.flushSoon();
}

function probe({ peerConnections, loop }: Assembly, peer: Name): void {
  void peerConnections.probe(peer, () =>
    loop.handle({ kind: 'refused', peer, nowMs: loop.nowMs() }),
  );
}

function onRepaired({ sink, journal, onWriteFailure }: Assembly): void {
  sink.say('info', 'all records of the damaged journal are restored');
  deleteUpdates(journal, SALVAGED)
    .then(() => writeMetadata(journal, 'must-recover', null))
    .catch(onWriteFailure);
}

/** Follows a possible membership change. */
export function followMembers(replica: Assembly): void {
  if (replica.loop.isStopped) return;
  replica.branchGuard.follow();
  replica.peerConnections.follow();
  replica.storedInheritance.resubmitIfDue();
  reviewRollout(replica);
}

export function reviewRollout({
  state,
  loop,
  rollout,
  signatureNews,
  widerTables,
  onWriteFailure,
}: Assembly): void {
  if (loop.isStopped) return;
  rollout.peers.review().catch(onWriteFailure);
  signatureNews.sendIfDue();
  widerTables.review();
  const version = rollout.peers.commonVersion;
  if (version !== state.proposals.commonVersion)
    loop.handle({ kind: 'common-version', version, nowMs: loop.nowMs() });
}
