/** Makes a failing plan smaller. */
import type { Plan } from './plan.ts';
import type { Outcome } from './run.ts';

/** Leaves out hosts and steps, as long as the same kind of violation remains. */
export async function shrink(first: Outcome, run: (plan: Plan) => Promise<Outcome>): Promise<Outcome> {
  let best = first;
  const tryOut = async (plan: Plan): Promise<void> => {
    const outcome = await run(plan);
    const { violation } = outcome;
    if (violation !== undefined && violation.kind === first.violation?.kind)
      best = { ...outcome, plan: { ...plan, steps: plan.steps.slice(0, violation.step + 1) } };
  };
  for (const { name } of first.plan.hosts.filter(({ server }) => server === undefined).toReversed()) {
    const hosts = best.plan.hosts.filter((host) => host.name !== name);
    const steps = best.plan.steps.filter((step) => !Object.values(step).includes(name));
    await tryOut({ ...best.plan, hosts, steps });
  }
  for (const step of best.plan.steps.toReversed())
    if (step.do !== 'start' && step.do !== 'open')
      await tryOut({ ...best.plan, steps: best.plan.steps.filter((other) => other !== step) });
  return best;
}
