/** Plays one script on three of a student's replicas, lets their gossip spread, and tells what happened. */

import type { Replica as Name, Timestamp } from '../../examples/own-replica.js';
import { ClientHistory, Failure } from './guarantees.js';
import { describeRecord, describeRecords, describeTimestamp, NAMES, ZERO } from './notation.js';
import { type Functions, type Gossip, Replica } from './replica.js';
import { type Action, type Client, CLIENTS, type Script } from './script.js';

export interface Step {
  text: string;
  /** What the replicas did in this step. */
  readonly notes: string[];
}

const WORDS = ['apple', 'bread', 'cocoa', 'dates', 'eggs', 'figs', 'grapes', 'honey'];

/** One round spreads the records, and a second spreads the reports that allow discarding. */
const QUIET_ROUNDS = 2;

export class Run {
  readonly steps: Step[] = [];
  readonly #functions: Functions;
  readonly #replicas: Readonly<Record<Name, Replica>>;
  readonly #seen: Record<Client, Timestamp> = { Ann: ZERO, Bob: ZERO };
  readonly #messages = new Map<number, { gossip: Gossip; to: Name; step: number }>();
  readonly #history = new ClientHistory();
  #writes = 0;

  constructor(functions: Functions) {
    this.#functions = functions;
    const replica = (name: Name): Replica =>
      new Replica(name, functions, (text) => this.#note(text));
    this.#replicas = { 'rm-1': replica('rm-1'), 'rm-2': replica('rm-2'), 'rm-3': replica('rm-3') };
  }

  /** Returns the first failure, or null. `steps` then ends with that failure. */
  play(script: Script): Failure | null {
    let failure: Failure | null = null;
    try {
      for (const action of script) this.#perform(action);
      this.#spreadGossip();
      this.#checkEnd();
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      failure = error;
    }
    const stale = this.#history.check();
    if (stale !== null) this.steps.length = stale.step;
    return stale?.failure ?? failure;
  }

  #perform(action: Action): void {
    switch (action.kind) {
      case 'write':
        return this.#write(action.client, action.at);
      case 'read':
        return this.#read(action.client, action.at, false);
      case 'gossip': {
        const gossip = this.#send(action.from, action.to);
        this.#messages.set(action.id, { gossip, to: action.to, step: this.steps.length });
        if (action.isDelayed) return this.#note('the network holds the message back');
        return this.#replicas[action.to].receive(gossip);
      }
      case 'arrive': {
        const message = this.#messages.get(action.id);
        if (message === undefined) return;
        this.#begin(`The message of step ${message.step} reaches ${message.to} late.`);
        return this.#replicas[message.to].receive(message.gossip);
      }
    }
  }

  #write(client: Client, at: readonly Name[]): void {
    const word = WORDS[this.#writes++] ?? `word${this.#writes}`;
    const prev = this.#seen[client];
    this.#begin(`${client} writes ${word} at ${at.join(' and ')}.`);
    // The front end returns the timestamp of one record.
    const [timestamp = ZERO] = at.map((name) => this.#replicas[name].update(word, prev));
    this.#history.wrote(client, this.steps.length, word, at.length);
    this.#learn(client, timestamp);
  }

  #read(client: Client, at: Name, isFinal: boolean): void {
    const replica = this.#replicas[at];
    const request = `${client} reads at ${at} with prev ${describeTimestamp(this.#seen[client])}`;
    if (!replica.mayAnswer(this.#seen[client])) {
      this.#begin(
        `${request}, and gets no answer: valueTS is ${describeTimestamp(replica.valueTS)}.`,
      );
      return;
    }
    const words = [...replica.words].sort();
    this.#begin(`${request}, and gets ${words.join(', ') || 'nothing'}.`);
    this.#history.read(client, this.steps.length, words, isFinal);
    this.#learn(client, replica.valueTS);
  }

  #learn(client: Client, timestamp: Timestamp): void {
    const before = describeTimestamp(this.#seen[client]);
    this.#seen[client] = this.#functions.merge(this.#seen[client], timestamp);
    const after = describeTimestamp(this.#seen[client]);
    if (after !== before)
      this.#note(`${client} merges ${describeTimestamp(timestamp)}, and has prev ${after}`);
  }

  #send(from: Name, to: Name): Gossip {
    const sender = this.#replicas[from];
    const step = this.#begin(`${from} gossips to ${to}.`);
    const gossip = sender.gossipFor(to);
    step.text = `${from} gossips to ${to}: ${describeRecords(gossip.records)}, and replicaTS ${describeTimestamp(gossip.replicaTS)}.`;
    const report = sender.table.get(to) ?? ZERO;
    const needless = gossip.records.find(({ origin, seq }) => seq <= report[origin]);
    if (needless === undefined) return gossip;
    const message = `${from} sends ${describeRecord(needless)}, although ${to} has reported ${describeTimestamp(report)}.`;
    throw new Failure('lean gossip', message);
  }

  /** Lets every replica gossip to every peer. The story omits the messages without a visible effect. */
  #spreadGossip(): void {
    for (let round = 0; round < QUIET_ROUNDS; round++) {
      for (const from of NAMES) {
        for (const to of NAMES.filter((name) => name !== from)) {
          this.#replicas[to].receive(this.#send(from, to));
          if (this.steps.at(-1)?.notes.length === 0) this.steps.pop();
        }
      }
    }
  }

  #checkEnd(): void {
    const quiet = 'Gossip has spread';
    for (const replica of Object.values(this.#replicas)) {
      const { name, words } = replica;
      const blocked = CLIENTS.find((client) => !replica.mayAnswer(this.#seen[client]));
      if (blocked !== undefined) {
        this.#read(blocked, name, true);
        throw new Failure('progress', `${quiet}, but ${name} cannot answer ${blocked}.`);
      }
      // The checker names what this answer lacks. Complete answers would only lengthen the story.
      if (words.size < this.#writes) return this.#read('Ann', name, true);
    }
    for (const { name, log, reports } of Object.values(this.#replicas)) {
      if (log.length === 0) continue;
      throw new Failure(
        'bounded logs',
        `${quiet}, but ${name} keeps ${describeRecords(log)}. ${reports}.`,
      );
    }
  }

  #begin(text: string): Step {
    const step = { text, notes: [] };
    this.steps.push(step);
    return step;
  }

  #note(text: string): void {
    this.steps.at(-1)?.notes.push(text);
  }
}
