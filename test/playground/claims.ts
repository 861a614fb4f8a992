/**
 * Every form of clause that the playground may say, with the facts that make it true, and the facts that each rule
 * presupposes. The checks read messages and scenes, and share no code with the narration.
 */

import { linkIndexOf, type ReplicaName } from '../../lab/playground/cast.js';
import type { Listing } from '../../lab/playground/cinema.js';
import type { Topic } from '../../lab/playground/narration/rules.js';
import type { RunningReplica } from '../../lab/playground/scene.js';
import type { Step } from '../../lab/playground/timeline.js';
import type { Parcel } from '../../lab/cores/network.js';
import type { Counts } from '../../src/base/inspection.js';
import { labelOf } from '../../src/client/status/inspection-notes.js';
import type { ForcedEntry } from '../../src/log/forced-log.js';
import type { VectorTimestamp } from '../../src/timestamp/vector-timestamp.js';

type Of<Kind> = Extract<NonNullable<Parcel>, { kind: Kind }>;
type Kind = NonNullable<Parcel>['kind'];
type Test<Each> = (parcel: Of<Each>) => boolean;
type Numbered = { readonly origin: string; readonly seq: number };

const namesIn = (text: string): string[] => text.match(/Ann|Bob|(rm|fe)-\d/g) ?? [];
const recordsIn = (text: string): string[] => text.match(/(rm-\d(~\d+)?|order):\d+/g) ?? [];
const idOf = ({ session, n }: { session: string; n: number }): string => `${session}:${n}`;

/** The state around one step. */
export class Facts {
  readonly step: Step;
  readonly before: Step;

  constructor(step: Step, before: Step) {
    this.step = step;
    this.before = before;
  }

  get replica(): RunningReplica | null | undefined {
    return this.step.scene.replicas[this.step.host as ReplicaName];
  }

  get old(): RunningReplica | null | undefined {
    return this.before.scene.replicas[this.step.host as ReplicaName];
  }

  get client() {
    return this.step.scene.clients.find(({ name }) => name === this.step.host);
  }

  got<Each extends Kind>(
    kinds: readonly Each[],
    from: string | null,
    test: Test<Each> = () => true,
  ): boolean {
    const { received } = this.step;
    const parcel = received?.parcel as Of<Each> | undefined;
    return (
      parcel != null &&
      kinds.includes(parcel.kind) &&
      (from ?? received?.from) === received?.from &&
      test(parcel)
    );
  }

  /** Each process in `to` was sent such a message. */
  sent<Each extends Kind>(
    kinds: readonly Each[],
    to: string,
    test: Test<Each> = () => true,
  ): boolean {
    const receivers = this.step.sent
      .filter(
        ({ from, parcel }) =>
          from === this.step.host &&
          kinds.includes(parcel?.kind as Each) &&
          test(parcel as Of<Each>),
      )
      .map((trip) => trip.to);
    return receivers.length > 0 && namesIn(to).every((name) => receivers.includes(name));
  }

  /** Whether these counts include a record such as `rm-1:2`. */
  counts(counts: Counts | undefined, record: string): boolean {
    const { scene } = this.step;
    const [label, seq] = record.split(':');
    return (
      (counts?.[scene.origins.findIndex((origin) => labelOf(scene, origin) === label)] ?? 0) >=
      Number(seq)
    );
  }

  label({ origin, seq }: Numbered): string {
    return `${labelOf(this.step.scene, origin)}:${seq}`;
  }

  /** Whether a text names or counts exactly these records. */
  lists(text: string, records: readonly Numbered[]): boolean {
    const count = /^(\d+) records/.exec(text)?.[1];
    if (count !== undefined) return Number(count) === records.length;
    return (
      recordsIn(text).sort().join() ===
      records
        .map((each) => this.label(each))
        .sort()
        .join()
    );
  }

  spells(text: string, timestamp: VectorTimestamp | undefined): boolean {
    return this.lists(
      text,
      [...(timestamp ?? [])].map(([origin, seq]) => ({ origin, seq })),
    );
  }

  covers(timestamp: VectorTimestamp): boolean {
    return [...timestamp].every(([origin, seq]) =>
      this.counts(this.replica?.inspection.valueTimestamp, this.label({ origin, seq })),
    );
  }

  traced(form: RegExp, id?: string): boolean {
    return this.step.traces.some(
      (trace) => form.test(trace.event) && (id ?? trace.id) === trace.id,
    );
  }

  link(from: string, to: string) {
    return this.step.scene.links[linkIndexOf({ from, to })];
  }

  /** The kinds of the forced log's entries that the sentence names, or that the commit number reaches. */
  get entryKinds(): string[] {
    const parcels = [this.step.received, ...this.step.sent].map((trip) => trip?.parcel);
    const carried = parcels.flatMap((parcel) => (parcel?.kind === 'prepare' ? parcel.entries : []));
    const named = [...this.step.sentence.matchAll(/(?:entry|to) (\d+)/g)].map(([, seq]) =>
      Number(seq),
    );
    const { entries = [], commit } = this.replica?.order ?? {};
    return [...carried, ...entries.filter(({ seq }) => named.includes(seq) || seq === commit)].map(
      ({ kind }) => kind,
    );
  }
}

function shows(text: string, value: unknown): boolean {
  const { ratings, show } = value as Listing;
  const parts = [
    ...Object.entries(ratings).map((each) => `${each.join(' ')}★`),
    ...(show ? [`show at ${show.hour} pm`] : []),
  ];
  return text === (parts.join(', ') || 'no ratings');
}

function carries(text: string, entries: readonly ForcedEntry[]): boolean {
  const [first, last] = [entries[0], entries.at(-1)];
  if (first !== last) return text === `entries ${first?.seq} to ${last?.seq}`;
  const purpose =
    last?.kind === 'update'
      ? `sale ${idOf(last.body)}`
      : last?.kind === 'no-op'
        ? 'new view'
        : 'restart';
  return text === `entry ${last?.seq} (${purpose})`;
}

const fetches = (f: Facts, text: string, { records, entries }: Of<'fetched'>): boolean =>
  f.lists(text, records) &&
  (entries.length === 0
    ? !text.includes('entr')
    : carries(text.slice(text.indexOf('entr')), entries));

const CODES: Readonly<Record<string, string>> = {
  'sold out': 'REFUSED',
  'no answer in time': 'TIMEOUT',
  'service unavailable': 'UNAVAILABLE',
};

const RECORD = String.raw`(?:rm-\d(?:~\d+)?|order):\d+`;
const PROCESS = String.raw`(?:Ann|Bob|rm-\d|fe-\d)(?![:~\d])`;
const RECORDS = String.raw`no record|\d+ records|records? ${RECORD}(?:(?:, | and )${RECORD})*`;
const ENTRIES = String.raw`entry \d+ \([^)]*\)|entries \d+ to \d+`;
const HAS = String.raw`(?:${RECORD}|nothing from (?:rm-\d(?:~\d+)?|order))`;

/** The placeholders of the forms. Each becomes one argument of its check. */
const PARTS: Readonly<Record<string, string>> = {
  WHO: PROCESS,
  // A later clause never begins with a name.
  ALL: `${PROCESS}(?:(?:, | and )${PROCESS})*`,
  ID: String.raw`(?:Ann|Bob):\d+`,
  RECORDS,
  RECORD,
  ENTRIES,
  CARGO: `(?:${RECORDS})(?: and (?:${ENTRIES}))?|${ENTRIES}`,
  COUNTS: `${HAS}(?:(?:, | and )${HAS})*`,
  STAMP: String.raw`nothing|${RECORD}|\([^)]*\)`,
  NUMBER: String.raw`\d+`,
  WORDS: '[^“”()]+',
};

type Check = (facts: Facts, one: string, two: string, three: string) => boolean;

const ROUTINE =
  'a greeting|the cancellation of a request|the list of members|a receipt for gossip|the approval of a start|the last count of an earlier start|the news of a later view|a routine message';

const isUnanswered = (f: Facts): boolean => !f.sent(['updated', 'answered', 'failed'], '');
const outcome = (f: Facts, test: (each: Step['outcomes'][number]) => boolean) =>
  f.step.outcomes.some(test);
const logHas = (
  f: Facts,
  text: string,
  test: (record: RunningReplica['inspection']['log']['items'][number]) => boolean,
) =>
  recordsIn(text).every((name) =>
    f.replica?.inspection.log.items.some((each) => f.label(each) === name && test(each)),
  );

const FORMS: Readonly<Record<string, Check>> = {
  // Actions
  'gives Casablanca NUMBER★': ({ step: { action } }, stars) =>
    action?.verb === 'rate' && action.stars === Number(stars),
  'sets the show to NUMBER pm': ({ step: { action } }, hour) =>
    action?.verb === 'schedule' && action.hour === Number(hour),
  'asks for (the ratings|fresh ratings|a ticket)': ({ step }, what) =>
    step.action?.verb === { t: 'read', f: 'fresh', a: 'take' }[what[0] ?? ''],
  'has to wait for a connection or an earlier update': (f) =>
    f.step.sent.length === 0 && f.client?.openCalls !== 0,
  'forgets the timestamp': (f) => f.client?.prev.size === 0,
  'The link between WHO and WHO (is cut|is open|holds its messages|stays as it is)': (
    f,
    one,
    other,
    how,
  ) =>
    f.link(one, other) ===
    ({ 'is cut': 'cut', 'is open': 'open', 'holds its messages': 'held' }[how] ??
      f.before.scene.links[linkIndexOf({ from: one, to: other })]),
  'Gossip is switched (on|off)': (f, value) => f.step.scene.gossip === value,
  'The message “WORDS” from WHO to WHO is lost': (f, _, from, to) =>
    f.before.scene.trips.some(
      (trip) => trip.from === from && trip.to === to && !f.step.scene.trips.includes(trip),
    ),
  'is killed': (f) => f.old != null && f.replica === null,
  'is down(?=\\.)': (f) => f.old === null && f.replica === null,
  'starts from its disk': (f) => f.old === null && f.replica != null,
  'is running already': (f) => f.old != null && f.replica != null,
  'saves a snapshot, but keeps RECORDS, which ALL may lack': (f, records, peers) =>
    logHas(f, records, () => true) &&
    namesIn(peers).every((peer) =>
      f.replica?.inspection.table.some(
        ({ name, timestamp }) =>
          name === peer &&
          timestamp.some(
            (count, column) => count < (f.replica?.inspection.valueTimestamp[column] ?? 0),
          ),
      ),
    ),
  'saves a snapshot': (f) => f.step.action?.verb === 'snapshot' && f.replica != null,
  '6 s pass with only routine messages, such as heartbeats': (f) => f.step.kind === 'idle',

  // Clients
  'sends a query with (?:an empty prev|prev STAMP) to WHO': (f, prev, to) =>
    f.sent(['client-query'], to, (query) => f.spells(prev, query.prev)),
  'sends update ID to ALL': (f, id, to) =>
    f.sent(['client-update', 'update'], to, (update) => idOf(update) === id),
  'retries update ID at WHO': (f, id, to) =>
    f.sent(['client-update'], to, (update) => idOf(update) === id && update.attempt > 1),
  'gives the update a later write time': (f) => f.got(['restamp'], null),
  'reads “WORDS”': (f, text) =>
    outcome(f, (each) => each.kind === 'answered' && shows(text, each.message.value)),
  'gets the reply “stored on NUMBER disks?”': (f, copies) =>
    outcome(f, (each) => each.kind === 'updated' && each.message.copies === Number(copies)),
  'gets the reply “ticket bought, NUMBER left”': (f, left) =>
    outcome(f, (each) => each.kind === 'updated' && each.message.result === Number(left)),
  'gets the (?:reply|error) “WORDS”': (f, text) =>
    outcome(f, (each) => each.kind === 'failed' && each.error.code === CODES[text]),
  'The next request needs either STAMP or STAMP': (f, one, other) =>
    one !== other && f.spells(one, f.client?.prev) && f.spells(other, f.client?.alternative),
  'connects to WHO': (f, peer) => f.got(['hello', 'greeting'], peer),
  'loses its connection to WHO': ({ step: { received } }, peer) =>
    received?.parcel === null && received.from === peer,

  // Front ends
  'keeps WHO’s request until it can ask a replica': (f, from) =>
    f.got(['client-update', 'client-query'], from) && !f.sent(['update', 'query'], ''),
  'sends the query to ALL with a request for a report': (f, to) =>
    f.sent(['query'], to, ({ collect }) => collect),
  'sends the query to ALL with both reports as its prev': (f, to) =>
    f.sent(['query'], to, ({ tip }) => tip !== undefined),
  'sends the query to ALL': (f, to) =>
    f.sent(['query'], to, ({ operation }) => operation === 'ratings'),
  'asks ALL to make a second copy of STAMP': (f, to, prev) =>
    f.sent(['query'], to, (query) => query.operation !== 'ratings' && f.spells(prev, query.prev)),
  'learns that WHO has a second copy': (f, from) =>
    f.got(['answer'], from) && f.step.received?.isAboutCopy === true,
  'receives the acknowledgement of WHO': (f, from) => f.got(['acknowledged'], from),
  'receives the answer of WHO': (f, from) => f.got(['answer'], from),
  'receives the report of WHO': (f, from) => f.got(['collected'], from),
  'receives the result from WHO': (f, from) => f.got(['forced-answered', 'forwarded'], from),
  'learns that WHO declines \\(WORDS\\)': (f, from, text) =>
    f.got(['declined'], from, ({ code }) => code === CODES[text]),
  'waits for a second copy': (f) => f.got(['acknowledged'], null) && isUnanswered(f),
  'waits for a second report': (f) => f.got(['answer', 'collected'], null) && isUnanswered(f),
  '(?:waits for another reply|holds the reply back for a second copy of its records|no longer needs it)':
    isUnanswered,
  'reports to ALL that the update is done': (f, to) => f.sent(['updated'], to),
  'passes “WORDS” on to ALL': (f, text, to) =>
    f.sent(['answered'], to, ({ value }) => shows(text, value)),
  'reports “WORDS” to ALL': (f, text, to) =>
    f.sent(['failed'], to, ({ code }) => code === CODES[text]),
  'returns the update to ALL for a later write time': (f, to) => f.sent(['restamp'], to),

  // Requests at replicas
  'receives update ID from WHO': (f, id, from) =>
    f.got(['update', 'forward'], from, (update) => idOf(update) === id),
  'waits: the (?:query|update|request for a copy) needs COUNTS(?: \\(or its alternative\\))?, and it has COUNTS':
    (f, needs, has) => {
      const value = f.replica?.inspection.valueTimestamp;
      const isAsked = f.got(['query', 'update'], null, ({ prev }) =>
        recordsIn(needs).every((name) =>
          [...prev].some(([origin, seq]) => f.label({ origin, seq }) === name),
        ),
      );
      return (
        isAsked &&
        !recordsIn(needs).some((name) => f.counts(value, name)) &&
        recordsIn(has).every((name) => f.counts(value, name))
      );
    },
  'lets the query wait for the entries that a peer has reported': (f) =>
    f.got(['query'], null, ({ tip }) => (tip?.seq ?? 0) > 0),
  'accepts it as record RECORD': (f, name) =>
    name.startsWith(f.step.host ?? '') && f.got(['update'], null) && logHas(f, name, () => true),
  'accepts update ID as record RECORD': (f, id, name) =>
    name.startsWith(f.step.host ?? '') && f.traced(/^accepted/, id),
  'knows this id already': (f) =>
    f.got(['update'], null) && f.replica?.inspection.log.total === f.old?.inspection.log.total,
  'has its record on disk': (f) =>
    f.step.received === null &&
    f.replica?.inspection.replicaTimestamp.join() !== f.old?.inspection.replicaTimestamp.join(),
  'executes update ID': (f, id) => f.traced(/^executed/, id),
  'executes nothing new': (f) => !f.traced(/^executed/),
  'counts RECORD without executing ID again': (f, name, id) =>
    f.counts(f.replica?.inspection.valueTimestamp, name) && f.traced(/^merged/, id),
  'It (keeps|changes to) NUMBER pm, whose write time [\\d.]+ s is the latest': (f, how, hour) =>
    f.replica?.show?.hour === Number(hour) &&
    (how === 'keeps') === (f.replica.show === f.old?.show),
  'finds that its value timestamp covers (the alternative to )?the query’s prev': (f, other) =>
    f.step.traces.some(
      ({ event, before }) =>
        event === 'query ratings' && before !== undefined && f.covers(before) === (other === ''),
    ) &&
    (other === '' ||
      !f.got(
        ['query'],
        null,
        ({ alternative }) => alternative === undefined || !f.covers(alternative),
      )),
  'sends an acknowledgement to ALL': (f, to) => f.sent(['acknowledged'], to),
  'answers ALL with “WORDS”': (f, to, text) =>
    f.sent(
      ['answer'],
      to,
      ({ outcome: given }) => given.kind === 'value' && shows(text, given.value),
    ),
  'confirms its copy to ALL': (f, to) => f.sent(['answer'], to),
  'reports to ALL that it has STAMP': (f, to, has) =>
    f.sent(['collected'], to, ({ replicaTimestamp }) => f.spells(has, replicaTimestamp)),
  'declines the request of ALL \\(WORDS\\)': (f, to, text) =>
    f.sent(['declined'], to, ({ code }) => code === CODES[text]),

  // Gossip
  'gossips RECORDS( \\(no body\\))? to ALL': (f, text, bare, to) =>
    f.sent(
      ['gossip'],
      to,
      ({ records }) =>
        f.lists(text, records) &&
        (bare !== '') === (records.length > 0 && records.every((each) => 'id' in each)),
    ),
  'receives RECORDS(?: \\(no body\\))? from WHO by gossip': (f, text, from) =>
    f.got(['gossip'], from, ({ records }) => f.lists(text, records)),
  'asks ALL for what it lacks': (f, to) => f.sent(['fetch'], to),
  'answers the fetch of ALL with CARGO': (f, to, text) =>
    f.sent(['fetched'], to, (parcel) => fetches(f, text, parcel)),
  'receives CARGO from WHO': (f, text, from) =>
    f.got(['fetched'], from, (parcel) => fetches(f, text, parcel)) ||
    f.got(['prepare'], from, ({ entries }) => carries(text, entries)),
  'reaches no replica that has RECORD: [^.]*?(?= and gossip is off|\\.|, asks| and asks)(?: and gossip is off)?':
    (f, name) =>
      Object.entries(f.step.scene.replicas).every(
        ([peer, replica]) =>
          peer === f.step.host ||
          !f.counts(replica?.inspection.replicaTimestamp, name) ||
          f.link(f.step.host ?? '', peer) !== 'open',
      ),
  'holds RECORD back until the update’s body comes with the other record': (f, name) =>
    f.replica?.inspection.early.items.some(
      (each) => f.label(each) === name && each.call === null,
    ) === true,
  'holds RECORD back until it has COUNTS': (f, name, needs) =>
    !f.counts(f.replica?.inspection.replicaTimestamp, name) &&
    !recordsIn(needs).some((each) => f.counts(f.replica?.inspection.valueTimestamp, each)),
  'notes that WHO has STAMP': (f, peer, has) =>
    recordsIn(has).every((name) =>
      f.counts(f.replica?.inspection.table.find((row) => row.name === peer)?.timestamp, name),
    ),
  'may discard RECORDS': (f, text) =>
    logHas(
      f,
      text,
      (record) =>
        f.replica?.inspection.table.every(({ timestamp }) =>
          f.counts(timestamp, f.label(record)),
        ) === true,
    ),
  'discards RECORDS': (f, text) =>
    (f.replica?.inspection.log.total ?? 0) < (f.old?.inspection.log.total ?? 0) &&
    !recordsIn(text).some((name) => logHas(f, name, () => true)),
  'receives a heartbeat from WHO': (f, from) => f.got(['heartbeat'], from),
  'sends a heartbeat to ALL': (f, to) => f.sent(['heartbeat'], to),
  [`receives (?:${ROUTINE}) from WHO`]: ({ step: { received } }, from) =>
    received?.isRoutine === true && received.from === from,
  [`sends (?:${ROUTINE}) to ALL`]: ({ step }, to) =>
    namesIn(to).every((name) => step.sent.some((trip) => trip.isRoutine && trip.to === name)),

  // The order
  'passes update ID on to WHO': (f, id, to) =>
    f.sent(['forward'], to, (update) => idOf(update) === id),
  'orders update ID as entry NUMBER of view NUMBER': (f, id, seq, view) =>
    f.replica?.order.entries.some(
      (entry) =>
        entry.kind === 'update' &&
        [idOf(entry.body), entry.seq, entry.born.n].join() === [id, seq, view].join(),
    ) === true,
  'sends ENTRIES to ALL': (f, text, to) =>
    f.sent(['prepare'], to, ({ entries }) => carries(text, entries)),
  'sends its commit number to ALL': (f, to) => f.sent(['prepare'], to),
  'sends the result to ALL': (f, to) => f.sent(['forced-answered', 'forwarded'], to),
  'confirms entry NUMBER to ALL': (f, seq, to) =>
    f.sent(['prepare-ok'], to, ({ op }) => op === Number(seq)) &&
    (f.replica?.order.last ?? 0) >= Number(seq),
  'tells ALL that it still has the log of an earlier view': (f, to) =>
    f.sent(['prepare-ok'], to, ({ op }) => op === null),
  'learns that WHO has the log of an earlier view': (f, from) =>
    f.got(['prepare-ok'], from, ({ op }) => op === null),
  'learns that WHO has entry NUMBER': (f, from, seq) =>
    f.got(['prepare-ok'], from, ({ op }) => op === Number(seq)),
  'learns that WHO has committed entry NUMBER': (f, from, seq) =>
    f.got(['prepare'], from, ({ commit }) => commit === Number(seq)),
  'commits up to entry NUMBER': (f, seq) => f.replica?.order.commit === Number(seq),
  'asks ALL for its log': (f, to) => f.sent(['get-state'], to),
  'learns that WHO wants its log': (f, from) => f.got(['get-state'], from),
  'sends its log to ALL': (f, to) => f.sent(['state'], to),
  'receives the log of WHO': (f, from) => f.got(['state'], from),
  'asks whether ALL would vote for it as the next primary': (f, to) => f.sent(['pre-vote'], to),
  'asks ALL to elect it for view NUMBER': (f, to, view) =>
    f.sent(['vote'], to, (vote) => vote.view.n === Number(view)),
  'considers WHO as primary': (f, from) => f.got(['pre-vote', 'vote'], from),
  'learns that WHO (votes|would vote) (for|against) it': (f, from, verb, side) =>
    f.got(
      ['vote-answered'],
      from,
      ({ to, granted }) => (to === 'vote') === (verb === 'votes') && granted === (side === 'for'),
    ),
  '(votes|replies that it would vote) (for|against) ALL': (f, verb, side, whom) =>
    f.sent(
      ['vote-answered'],
      whom,
      ({ to, granted }) => (to === 'vote') === (verb === 'votes') && granted === (side === 'for'),
    ),
  'becomes the primary of view NUMBER': (f, view) =>
    f.replica?.isPrimary === true && f.replica.order.view === Number(view),
  'stops being the primary': (f) => f.old?.isPrimary === true && f.replica?.isPrimary === false,
};

const CLAIMS = Object.entries(FORMS).map(([form, check]) => {
  const source = form.replaceAll(/\b[A-Z]{2,}\b/g, (name) => `(${PARTS[name]})`);
  return { form, pattern: new RegExp(`^${source}(?=[,.]| and )`), check };
});

/** Returns the forms of a step's clauses. Throws at a clause that is false, or has no known form. */
export function checkSentence(facts: Facts): string[] {
  const { sentence, host } = facts.step;
  const forms: string[] = [];
  for (
    let rest = sentence.replace(`${host} `, (subject, at: number) => (at === 0 ? '' : subject));
    rest !== '.';
  ) {
    const claim = CLAIMS.find(({ pattern }) => pattern.test(rest));
    const [said = '', one = '', two = '', three = ''] = claim?.pattern.exec(rest) ?? [];
    if (claim === undefined) throw new Error(`“${rest}” has no known form`);
    if (!claim.check(facts, one, two, three)) throw new Error(`“${said}” is false`);
    forms.push(claim.form);
    rest = rest.slice(said.length).replace(/^(, | and |\. (It (?!keeps|changes))?)/, '');
  }
  return forms;
}

const says = (form: RegExp) => (f: Facts) => form.test(f.step.sentence);
const involves =
  (...kinds: Kind[]) =>
  (f: Facts) =>
    f.got(kinds, null) || f.sent(kinds, '');
const sells = (f: Facts): boolean =>
  [f.step.received, ...f.step.sent].some((trip) =>
    /"take"|"forced-answered"|"forwarded"|"result":\d/.test(JSON.stringify(trip?.parcel ?? null)),
  );
const failure = (
  f: Facts,
  test: (error: { code: string; definite: boolean }) => boolean,
): boolean =>
  f.sent(['failed'], '', test) || outcome(f, (each) => each.kind === 'failed' && test(each.error));
const linked = (f: Facts): number =>
  ['rm-1', 'rm-2', 'rm-3'].filter((name) => f.link(f.step.host ?? '', name) !== 'cut').length;

/** What must have happened in a step, so that a rule explains it. */
export const OCCASIONS: Readonly<Record<Topic, (facts: Facts) => boolean>> = {
  waits: (f) => (f.replica?.inspection.requests.total ?? 0) > 0,
  unreachable: (f) => (f.replica?.inspection.requests.total ?? 0) > 0,
  discards: says(/ discards /),
  discardable: says(/may discard/),
  early: (f) => (f.replica?.inspection.early.total ?? 0) > 0,
  duplicate: (f) => f.sent(['acknowledged'], ''),
  answers: (f) => f.got(['query'], null) && f.sent(['answer'], ''),
  resumes: (f) => (f.old?.inspection.requests.total ?? 0) > 0 && f.sent(['answer'], ''),
  accepts: (f) => f.traced(/^accepted/),
  elected: (f) =>
    f.replica?.isPrimary === true &&
    f.replica.order.entries.some(
      ({ kind, born }) => kind === 'no-op' && born.n === f.replica?.order.view,
    ),
  vote: involves('vote', 'vote-answered'),
  'pre-vote': involves('pre-vote', 'vote-answered'),
  deposed: (f) => f.replica?.isPrimary === false,
  conflict: (f) => f.old?.show != null && f.traced(/^executed schedule/),
  sale: (f) => f.entryKinds.includes('update') || f.traced(/ take$/),
  restart: (f) =>
    f.entryKinds.includes('change') &&
    f.step.scene.origins.some((origin) => !/~1$|^!/.test(origin)),
  view: (f) => f.entryKinds.includes('no-op'),
  'catch-up': says(/its log|the log of/),
  entries: involves('prepare', 'prepare-ok'),
  forced: sells,
  executes: (f) => f.traced(/^executed/),
  second: says(/without executing|body/),
  fetch: involves('fetch', 'fetched'),
  table: says(/notes that|may lack/),
  gossip: involves('gossip'),
  retry: (f) => f.sent(['client-update'], '', ({ attempt }) => attempt > 1),
  restamp: involves('restamp'),
  moves: (f) => f.client !== undefined,
  either: (f) => f.client?.prev.equals(f.client.alternative) === false,
  refused: (f) => failure(f, ({ code }) => code === 'REFUSED'),
  unknown: (f) => failure(f, ({ definite }) => !definite),
  fails: (f) => failure(f, ({ code, definite }) => definite && code !== 'REFUSED'),
  closed: (f) => f.step.scene.origins.length > 3,
  learns: (f) =>
    f.before.scene.clients.some(
      ({ name, prev }) => name === f.client?.name && prev.leq(f.client.prev),
    ),
  sharing: says(/copy/),
  fresh: (f) =>
    involves('collected', 'query', 'answer')(f) ||
    f.sent(['answered'], '', ({ guarantee }) => guarantee === 'fresh'),
  declines: involves('declined'),
  late: (f) => !f.got(['client-update', 'client-query'], null),
  needless: isUnanswered,
  single: (f) => linked(f) === 1,
  copies: (f) => !sells(f) && involves('update', 'acknowledged', 'updated')(f),
  asks: (f) =>
    f.sent(['query'], '', ({ collect }) => !collect) ||
    f.sent(['answered'], '', ({ guarantee }) => guarantee === 'causal'),
  prev: (f) => f.sent(['client-update', 'client-query'], ''),
  queued: (f) => f.step.sent.length === 0,
  forget: says(/forgets/),
  hold: says(/holds its messages/),
  release: (f) => f.before.scene.links.includes('held'),
  cut: says(/is cut/),
  connect: says(/is open/),
  drop: says(/is lost/),
  switch: says(/is switched/),
  kill: says(/is killed/),
  start: says(/starts from/),
  destroy: says(/is destroyed/),
  snapshot: says(/saves a snapshot/),
  heartbeat: involves('heartbeat'),
};
