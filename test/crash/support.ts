import { expect } from 'chai';
import { type CrashTestOptions, SUBJECTS, testCrashes } from '../../lab/crash/crash-test.js';

export async function expectNoFindings(
  options: CrashTestOptions,
  leastStates: number,
): Promise<void> {
  const { findings, states } = await testCrashes(options);
  const described = findings.map(
    ({ subject, story, problem, output }) => `${subject}, ${story}: ${problem}\n${output}`,
  );
  expect(described).to.deep.equal([]);
  expect(states).to.be.at.least(leastStates);
}

/** Adds a test for each subject, with its share of the states. */
export function testAllSubjects(allStates: number): void {
  const weights = SUBJECTS.reduce((sum, { weight }) => sum + weight, 0);
  for (const { name, weight } of SUBJECTS) {
    const states = Math.floor((allStates * weight) / weights);
    it(`passes ${states} states of ${name}`, () =>
      expectNoFindings({ subjects: [name], states, seed: 1 }, states)).timeout(30 * 60_000);
  }
}
