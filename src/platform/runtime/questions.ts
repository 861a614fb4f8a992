/** Numbered questions that wait for their answers. Each question ends once, and a late answer is ignored. */

import { HearsayError } from '../../base/errors.js';
import { TransientMap } from '../../base/collections/transient-map.js';

/** The first id for a driver's own questions. A core's requests share the connection and stay below this id. */
export const ABOVE_CORE_IDS = 2 ** 40;

interface Question<Answer> {
  readonly onEnd: (outcome: Answer | HearsayError) => void;
  readonly link: number | undefined;
}

export class Questions<Answer> {
  readonly #open = new TransientMap<number, Question<Answer>>();
  #nextId: number;

  constructor(firstId = 1) {
    this.#nextId = firstId;
  }

  get size(): number {
    return this.#open.size;
  }

  /** Returns the id of a new question. `link` is the connection that carries it, if there are several. */
  open(onEnd: Question<Answer>['onEnd'], link?: number): number {
    const id = this.#nextId++;
    this.#open.set(id, { onEnd, link });
    return id;
  }

  /** Opens and sends a question. Rejects with the error that ends the question, or that `send` throws. */
  ask<Result extends Answer>(send: (id: number) => void): Promise<Result> {
    return new Promise((resolve, reject) => {
      const id = this.open((outcome) => {
        if (outcome instanceof HearsayError) reject(outcome);
        else resolve(outcome as Result);
      });
      try {
        send(id);
      } catch (error) {
        this.drop(id);
        throw error;
      }
    });
  }

  /** Ends a question with an answer or an error. Returns whether the question was open. */
  end(id: number, outcome: Answer | HearsayError): boolean {
    const question = this.#open.get(id);
    if (question === undefined) return false;
    this.#open.delete(id);
    question.onEnd(outcome);
    return true;
  }

  /** Ends all questions, or those on one connection, with UNAVAILABLE. */
  failAll(message: string, link?: number): void {
    for (const [id, question] of [...this.#open]) {
      if (link === undefined || question.link === link)
        this.end(id, new HearsayError('UNAVAILABLE', message));
    }
  }

  /** Removes a question without calling back. Returns whether the question was open. */
  drop(id: number): boolean {
    return this.#open.delete(id);
  }
}
