/** Reports each update that executes although another body has executed under its id (rule A6). */

import { SECOND_BODY_REMEDY, secondBodyText } from '../../../base/text/second-bodies.js';
import { LIMITS } from '../../../base/limits.js';
import { numberOf, type UpdateBody } from '../../../log/record.js';
import { isRecorded } from '../../../log/update-form.js';
import type { EventSink } from '../../../platform/ports/event-sink.js';
import type { SecondBodiesReport } from '../../../wire/status.js';

export class SecondBodies {
  report: SecondBodiesReport = { count: 0, latest: [] };
  readonly #sink: Pick<EventSink, 'say'>;

  constructor(sink: Pick<EventSink, 'say'>) {
    this.#sink = sink;
  }

  add(body: UpdateBody): void {
    const second = { id: numberOf(body), operation: body.operation, isRecorded: isRecorded(body) };
    const { count, latest } = this.report;
    this.report = {
      count: count + 1,
      latest: [...latest, second].slice(-LIMITS.listedSecondBodies),
    };
    this.#sink.say('warn', `${secondBodyText(second)}; ${SECOND_BODY_REMEDY}`);
  }
}
