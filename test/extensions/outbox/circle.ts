/** A user whose friends know only that user, and whose outbox the tests count. */
import { Correspondents } from '../items/correspondents.ts';
import type { Lender, Setup } from '../items/lenders.ts';

/** Ann, Bob and Cat have an item each, under their names. All have all three, and have left. */
export async function circle(setup: Setup = {}) {
  const town = new Correspondents();
  await town.relay.start();
  const given = { node: { outbox: true, keepers: [town.relay.url] }, ...setup };
  const [ann, hub, bob] = await town.line(['Ann', 'Hub', 'Bob'], given);
  const cat = await town.lender('Cat', given);
  await town.befriend(hub, cat);
  for (const one of [ann, bob, cat]) await one.post(one.name);
  await town.settle();
  await town.stop(hub, ann, bob, cat);
  return { town, hub, ann, bob, cat };
}

export function envelopesOf({ node }: Lender): number {
  return node.metrics().outbox?.envelopes ?? 0;
}
