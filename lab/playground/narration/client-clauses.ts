/** Puts the ends of a client's calls into words. */

import type { Outcome } from '../client-host.js';
import { outcomeText, timestampText, vectorOf } from '../notation.js';
import type { ClientScene, Scene } from '../scene.js';
import type { Clause, Moment } from './clause.js';

export function clientClauses({ host, before, after, outcomes }: Moment): Clause[] {
  const [old, client] = [before, after].map(({ clients }) =>
    clients.find(({ name }) => name === host),
  );
  if (old === undefined || client === undefined) return [];
  return outcomes.map((outcome) => outcomeClause(after, old, client, outcome));
}

function outcomeClause(
  scene: Scene,
  old: ClientScene,
  client: ClientScene,
  outcome: Outcome,
): Clause {
  if (outcome.kind === 'failed') {
    const { code, definite } = outcome.error;
    if (code === 'REFUSED')
      return { text: `gets the reply “${outcomeText(outcome)}”`, topic: 'refused' };
    const topic = definite ? 'fails' : 'unknown';
    return { text: `gets the error “${outcomeText(outcome)}”`, topic };
  }
  const vectors = [
    vectorOf(scene, `${client.name}’s timestamp before`, old.prev),
    vectorOf(scene, 'timestamp of the reply', outcome.message.timestamp),
    vectorOf(scene, `${client.name}’s timestamp after`, client.prev, old.prev),
  ];
  const verb = outcome.kind === 'answered' ? 'reads' : 'gets the reply';
  const text = `${verb} “${outcomeText(outcome)}”`;
  const other = outcome.kind === 'updated' ? outcome.message.alternative : undefined;
  if (other === undefined || client.alternative.equals(client.prev))
    return { text, topic: old.prev.leq(client.prev) ? 'learns' : 'closed', vectors };
  const forms = [client.prev, client.alternative].map((form) => timestampText(scene, form));
  return {
    text,
    remark: `The next request needs either ${forms.join(' or ')}`,
    topic: 'either',
    vectors: [
      ...vectors.slice(1),
      vectorOf(scene, 'its alternative', client.alternative, old.alternative),
    ],
  };
}
