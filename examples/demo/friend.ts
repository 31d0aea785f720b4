/** The process of one friend. It runs the rumors app, takes requests from the demo, and reports what happens. */
import process from 'node:process';
import { createNode, peerId, withGossip, type Agent } from 'hearsay';
import { marks, rumors } from '../rumors/rumors.ts';
import type { Report, Request } from './friends.ts';

const [dir = '', listen = ''] = process.argv.slice(2);
const send = (report: Report): void => void process.send?.(report);

/** The rumors app, which also reports each new subscriber. */
const reporting: Agent = {
  ...rumors,
  onWatch: (path, bowl) => {
    send({ type: 'subscribed', peer: bowl.src });
    return rumors.onWatch?.(path, bowl);
  },
};

const node = await createNode({ dir, listen });
const app = await node.run('rumors', withGossip(reporting, { hops: 2, hear: 'mutuals', tell: 'mutuals', marks }));
// A received line is already committed, so it does not arrive again even if this process is killed now.
app.received$.subscribe((heard) => heard.mark === 'rumor' && send({ type: 'heard', what: heard.data.what }));
app.events$.subscribe(({ name, peer }) => name === 'kicked' && send({ type: 'kicked', peer }));

async function perform({ verb, value }: Request): Promise<string> {
  switch (verb) {
    case 'invite':
      return node.pals.invite();
    case 'redeem':
      return node.pals.redeem(value);
    case 'say':
      await app.poke('say', value);
      return '';
    case 'hops':
      await app.configure({ hops: Number(value) });
      return '';
    case 'part':
      await node.pals.part(peerId(value));
      return '';
  }
}

process.on('message', (request: Request) => {
  perform(request).then(
    (result) => send({ type: 'done', number: request.number, result }),
    (error: unknown) => send({ type: 'failed', number: request.number, reason: String(error) }),
  );
});
// The demo has ended, or has no more requests.
process.on('disconnect', () => void node.close());

send({ type: 'ready', id: node.id, address: node.addresses[0] ?? '', remembered: node.seenCount });
