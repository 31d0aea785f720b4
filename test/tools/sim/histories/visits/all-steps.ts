/** The steps of all ranges of seeds, by name. */
import { EVERYDAY_STEPS } from './everyday-steps.ts';
import { POST_STEPS } from './post-steps.ts';
import { COMMON_STEPS } from './steps.ts';
import { TALK_STEPS } from './talk-steps.ts';

export const STEPS = { ...COMMON_STEPS, ...EVERYDAY_STEPS, ...POST_STEPS, ...TALK_STEPS };
export type Name = keyof typeof STEPS;
export type VisitStep = { [N in Name]: readonly [N, Parameters<(typeof STEPS)[N]>[1], pauseMs?: number] }[Name];
