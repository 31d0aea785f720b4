/** Two people in simulated time, for the tests that hold both among friends and in a group. */
import type { Agent, AppOf } from '../../../../src/index.ts';
import { Timed, type Device } from '../../groups/support/timed.ts';

export const PLACES = ['among friends', 'in a group'] as const;

interface Pair {
  readonly world: Timed;
  readonly ann: Device;
  readonly bob: Device;
  readonly run: <A extends Agent>(device: Device, agent: A) => Promise<AppOf<A>>;
}

export async function pairIn(place: (typeof PLACES)[number]): Promise<Pair> {
  const [world, isGroup] = [new Timed(), place === 'in a group'];
  const [ann, bob] = isGroup ? await world.group('Ann', 'Bob') : [await world.device('Ann'), await world.device('Bob')];
  if (!isGroup) await ann.befriend(bob);
  const run: Pair['run'] = ({ node, trip }, agent) =>
    world.until(isGroup ? node.run('app', agent, { in: trip }) : node.run('app', agent));
  return { world, ann, bob, run };
}
