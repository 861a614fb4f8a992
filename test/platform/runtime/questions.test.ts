import { expect } from 'chai';
import { HearsayError } from '../../../src/base/errors.js';
import { Questions } from '../../../src/platform/runtime/questions.js';

describe('open questions', () => {
  it('end once, and fail only with their own connection', () => {
    const questions = new Questions<string>();
    const ends: string[] = [];
    const openOn = (link: number): number =>
      questions.open(
        (outcome) =>
          ends.push(`${link} ${outcome instanceof HearsayError ? outcome.code : outcome}`),
        link,
      );
    const [lost, kept, dropped] = [openOn(1), openOn(2), openOn(3)];
    questions.drop(dropped);
    questions.failAll('disconnected', 1);
    expect([lost, kept, kept, dropped].map((id) => questions.end(id, 'yes'))).to.deep.equal([
      false,
      true,
      false,
      false,
    ]);
    expect(ends).to.deep.equal(['1 UNAVAILABLE', '2 yes']);
  });

  it('keep nothing of a question that could not be sent', async () => {
    const questions = new Questions<string>(7);
    const error = new Error('too large');
    const outcome = await questions
      .ask(() => {
        throw error;
      })
      .catch((thrown: unknown) => thrown);
    expect(outcome).to.equal(error);
    expect(questions.drop(7)).to.equal(false);
  });
});
