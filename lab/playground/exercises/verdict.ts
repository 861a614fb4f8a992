/** Judges a student's answer or actions by the run of the real cores. */

import type { Timeline } from '../timeline.js';
import type { Answer, Goal, Prediction, Task } from './exercise.js';

export interface Verdict {
  readonly state: 'open' | 'solved' | 'failed';
  readonly heading: string;
  readonly reason: string;
}

/** `index` is the shown step. A goal counts only once the student has stepped to it. */
export function verdictOf(
  task: Task,
  timeline: Timeline,
  index: number,
  answer: Answer | null,
): Verdict {
  if (task.kind === 'goal') return verdictOfGoal(task, timeline, index);
  if (answer === null) return { state: 'open', heading: '', reason: '' };
  const steps = timeline.playScript();
  const right = task.observe(steps);
  const reason = timeline.plan.situation.end?.lesson ?? '';
  return right.join() === answer.join()
    ? { state: 'solved', heading: `Right: ${answerText(task, right)}.`, reason }
    : {
        state: 'failed',
        heading: `Wrong. The run gives: ${answerText(task, right)}.`,
        reason: `${task.explain(steps)} ${reason}`,
      };
}

function answerText({ form, labels }: Prediction, answer: Answer): string {
  if (form === 'options') return labels[answer[0] ?? 0] ?? '';
  return labels.map((label, field) => `${label} = ${answer[field]}`).join(', ');
}

function verdictOfGoal(goal: Goal, { steps, plan }: Timeline, index: number): Verdict {
  const { actionsMax, lesson } = goal;
  const usedAt = (at: number): number => plan.actions.filter(({ after }) => after < at).length;
  const lastAllowed = Math.min(index, plan.actions[actionsMax]?.after ?? index);
  for (const [at, step] of steps.slice(0, lastAllowed + 1).entries()) {
    if (!step.isRoutine && goal.isReached(step, steps.slice(0, at + 1)))
      return {
        state: 'solved',
        heading: `Solved, with ${usedAt(at)} of ${actionsMax} actions.`,
        reason: lesson,
      };
  }
  const used = usedAt(index);
  if (used > actionsMax || (used === actionsMax && steps[index]?.kind === 'idle')) {
    const reason = 'Go back a few steps and act differently, or press Reset.';
    return { state: 'failed', heading: `Not reached with ${actionsMax} actions.`, reason };
  }
  return { state: 'open', heading: '', reason: `You have used ${used} of ${actionsMax} actions.` };
}
