/** Histories in which friends with outboxes visit for a moment, and rarely meet. See docs/internals/simulator.md. */
import type { History, Options, Step } from '../history.ts';
import { STEPS, type VisitStep } from './all-steps.ts';
import type { Drawing } from './drawing.ts';
import { EverydayDrawing } from './everyday-drawing.ts';
import { FaultDrawing } from './fault-drawing.ts';
import { removeException } from './planted-exception.ts';
import { PostDrawing } from './post-drawing.ts';
import { FAULTS } from './steps.ts';
import { DirectDrawing, PassDrawing } from './talk-drawing.ts';
import { Town } from './town.ts';

function drawingOf(town: Town): Drawing {
  if (town.isDirect) return new DirectDrawing(town);
  if (town.passing !== undefined) return new PassDrawing(town);
  if (town.hasPosts) return new PostDrawing(town);
  return town.isEveryday ? new EverydayDrawing(town) : new FaultDrawing(town);
}

export async function runVisits(seed: number, given: readonly Step[] | undefined, options: Options): Promise<History> {
  const town = new Town(seed, options.ignored ?? []);
  if (options.isLogged === true) town.logged = [];
  const steps: VisitStep[] = [];
  for (const step of (given as readonly VisitStep[] | undefined) ?? drawingOf(town).steps()) {
    const [name, args, pauseMs = 0] = step;
    town.step += 1;
    town.logged?.push(JSON.stringify(step));
    if ((await STEPS[name](town, args as never)) === false) continue;
    steps.push(step);
    town.count(`${name in FAULTS ? 'fault' : 'step'}.${name}`);
    if (town.violation === undefined) await town.pass(pauseMs);
    if (town.violation !== undefined) break;
  }
  removeException();
  town.trace.add(town.wires.traffic.bytes);
  const { violation, counts, logged: lines = [] } = town;
  return { seed, steps: steps as never, violation, trace: String(town.trace), counts, members: new Set(), lines };
}
