/** Notices a wrapper around `withGossip` that has copied only some fields of its agent, and left out the traits. */
import type { Agent, Bowl, Effects } from '../base/agent.ts';
import { isFromWithGossip, traitsOf, type Traits } from '../base/traits.ts';
import { hostOf, NO_HOST } from '../base/wrapper-host.ts';
import { mapEffects } from './effects/transform-handler-effects.ts';
import { fieldsMissing } from './inner-agent.ts';
import { failure } from './effects/event-effects.ts';

/** Makes each start report `failed` if the host lacks a trait that the agent needs. The app runs all the same. */
export function checkingTraits(agent: Agent): Agent {
  if (!needsHost(traitsOf(agent))) return agent;
  const start = (handler: 'onInit' | 'onLoad', bowl: Bowl): Effects => {
    const [effects, host] = [agent[handler]?.(bowl), hostOf(bowl)];
    if (host === NO_HOST || isFromWithGossip(host.traits)) return effects;
    const report = failure('failed', fieldsMissing(`\`${bowl.agent}\``));
    return mapEffects(
      effects,
      bowl,
      (given) => given,
      (given) => [...given, report],
    );
  };
  return { ...agent, onInit: (bowl) => start('onInit', bowl), onLoad: (bowl) => start('onLoad', bowl) };
}

/** The other traits follow from these, or only `tabNode` reads them, which refuses an agent without them. */
function needsHost({ hasItems, intercepts, isHandlerless, notifyingMarks, passWaitMs }: Traits): boolean {
  return hasItems || intercepts || isHandlerless || notifyingMarks.length > 0 || passWaitMs !== undefined;
}
