/** Shows the inside of the chosen replicas. The front end answers only administrators. */

import { useEffect, useState } from 'preact/hooks';
import { thrownText } from '../../../base/errors.js';
import type { Inspection } from '../../../base/inspection.js';
import type { ClusterStatus, PageClient } from '../../../browser.js';
import { inspectableIn, withColumns } from '../../../client/status/inspection-notes.js';
import type { Starts } from '../starts.js';
import { InspectionView } from './inspection-view.js';

/** The pause between an answer and the next request, so that requests never pile up. */
const REFRESH_MS = 500;

const REPLICAS_AT_FIRST = 4;

interface InsideProps {
  readonly client: PageClient;
  readonly status: ClusterStatus;
  readonly starts: Starts;
}

/** An inspection, or why there is none. */
type Answer = Inspection | string;

export function InsideView({ client, status, starts }: InsideProps) {
  const names = inspectableIn(status);
  const [choice, setChoice] = useState<readonly string[] | null>(null);
  const chosen = choice ?? names.slice(0, REPLICAS_AT_FIRST);
  const toggle = (name: string): void =>
    setChoice(chosen.includes(name) ? chosen.filter((each) => each !== name) : [...chosen, name]);
  const [answers, setAnswers] = useState<Readonly<Record<string, Answer | undefined>>>({});
  const note = (name: string, answer: Answer | undefined): void => {
    if (typeof answer === 'object') starts.add(answer.origins);
    setAnswers((now) => ({ ...now, [name]: answer }));
  };
  const inspections = Object.values(answers).filter((answer) => typeof answer === 'object');
  const origins = starts.columnsOf(inspections.flatMap((inspection) => inspection.origins));
  const held = inspections.map((each) => withColumns(each, origins).replicaTimestamp);
  const newest = origins.map((_, at) => Math.max(...held.map((counts) => counts[at] ?? 0)));
  return (
    <section class="inside" aria-label="Inside the replicas">
      <header>
        <nav aria-label="replicas to look inside">
          {names.map((name) => (
            <button
              key={name}
              type="button"
              class={chosen.includes(name) ? 'on' : ''}
              aria-pressed={chosen.includes(name)}
              onClick={() => toggle(name)}
            >
              {name}
            </button>
          ))}
        </nav>
        <p class="hint">
          Each column counts the records of one start of a replica. The replica timestamp covers
          what is on disk, and the value timestamp what is executed. A marked count is behind
          another replica's. Timestamps omit a finished start, so the later records of the log count
          as depending on it.
        </p>
      </header>
      <div class="inspections">
        {names
          .filter((name) => chosen.includes(name))
          .map((name) => (
            <Inspector
              key={name}
              client={client}
              name={name}
              answer={answers[name]}
              onAnswer={(answer) => note(name, answer)}
              columns={{ origins, label: starts.labelOf, newest }}
            />
          ))}
      </div>
    </section>
  );
}

/** Asks for a replica's inspection as long as it is shown. */
function useInspection(
  client: PageClient,
  name: string,
  onAnswer: (answer: Answer | undefined) => void,
): void {
  useEffect(() => {
    let isCurrent = true;
    let timer = 0;
    const refresh = async (): Promise<void> => {
      if (!document.hidden) {
        const answer = await client.inspect(name).catch(thrownText);
        if (!isCurrent) return;
        onAnswer(answer);
      }
      timer = window.setTimeout(() => void refresh(), REFRESH_MS);
    };
    void refresh();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
      onAnswer(undefined);
    };
  }, [client, name]);
}

interface InspectorProps {
  readonly client: PageClient;
  readonly name: string;
  readonly answer: Answer | undefined;
  readonly onAnswer: (answer: Answer | undefined) => void;
  /** The columns of all replicas, with their labels and greatest counts. */
  readonly columns: { origins: string[]; label: Starts['labelOf']; newest: number[] };
}

function Inspector({ client, name, answer, onAnswer, columns }: InspectorProps) {
  const { origins, label, newest } = columns;
  useInspection(client, name, onAnswer);
  if (answer === undefined) return <p class="hint">Asking {name} …</p>;
  return typeof answer === 'string' ? (
    <p class="problem" role="alert">
      {answer}
    </p>
  ) : (
    <InspectionView inspection={{ ...withColumns(answer, origins), label }} newest={newest} />
  );
}
