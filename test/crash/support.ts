import { expect } from 'chai';
import { type CrashTestOptions, testCrashes } from '../../lab/crash/crash-test.js';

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
