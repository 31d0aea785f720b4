import { argv } from 'node:process';
import { createNode, handlers, withGossip } from 'hearsay';
import * as z from 'zod';

const shelf = {
  offer: (thing) => console.log(`I offer: ${thing.id}`),
  onOffer: (thing) => console.log(`I can borrow: ${thing.id}`),
};

const Thing = z.object({ id: z.string(), hops: z.number() });
const events = { offer: { schema: Thing, key: 'id', ttlMs: 86_400_000, audience: ({ hops }) => ({ hops }) } };
const target = handlers(shelf, { offer: { send: 'offer', receive: 'onOffer' } });

const [name, invite] = argv.slice(2);
const node = await createNode({ dir: name, listen: false, keepers: ['wss://relay.example'], outbox: true });
await node.run('shelf', withGossip(target, { events, hops: 2 }));
if (invite) await node.pals.redeem(invite, { wait: true });
console.log(`Invite: ${await node.pals.invite()}`);

if (name === 'ann') {
  shelf.offer({ id: 'keys', hops: 1 }); // For friends.
  shelf.offer({ id: 'tent', hops: 2 }); // For their friends, too.
}
