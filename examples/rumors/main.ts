/**
 * Rumors at a terminal: your pals and their pals read what you type. Ann runs `npm run example -- rumors --dir ./ann`,
 * and sends Bob the invite that it prints. Bob runs `npm run example -- rumors --dir ./bob --join '<invite>'`.
 */
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { parseArgs } from 'node:util';
import { createNode, HearsayError, withGossip, type App, type HearsayNode } from 'hearsay';
import { marks, rumors, type Rumor } from './rumors.ts';

const HELP = `Type a line to spread it, or:
  /invite         print an invite for one friend
  /join <invite>  accept a friend's invite
  /latest         show the latest rumors, newest first
  /pals           show your pals, and who is connected
  /hops <0-15>    set how far your rumors travel (2 at first)
  /quit`;

const NEWS = { meet: 'you added', part: 'you removed', near: 'you were added by', away: 'you were removed by' };

type Print = (line: string) => void;

export async function main(
  print: Print,
  args: string[] = process.argv.slice(2),
  input: Readable = process.stdin,
): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      dir: { type: 'string', default: './rumors' },
      listen: { type: 'string', default: 'ws://127.0.0.1:0' },
      // More addresses where others can reach you, such as a forwarded port.
      announce: { type: 'string', multiple: true, default: [] },
      join: { type: 'string' },
    },
  });
  await using node = await createNode({ dir: values.dir, listen: values.listen, announce: values.announce });
  const app = await node.run('rumors', withGossip(rumors, { hops: 2, hear: 'mutuals', tell: 'mutuals', marks }));
  app.received$.subscribe((heard) => heard.mark === 'rumor' && print(`» ${heard.data.what}`));
  node.pals.changes$.subscribe(({ type, peer }) => print(`${NEWS[type]} ${short(peer)}`));
  print(`${HELP}\nYour peer id is ${short(node.id)}`);
  const run = (line: string): Promise<void> =>
    runCommand(line.trim(), node, app, print).catch((error: unknown) => print(`Sorry: ${reason(error)}`));
  await run('/invite');
  if (values.join !== undefined) await run(`/join ${values.join}`);
  for await (const line of createInterface({ input })) {
    if (line.trim() === '/quit') break;
    await run(line);
  }
  // An open standard input would keep the process running.
  input.destroy();
}

async function runCommand(line: string, { pals, peers }: HearsayNode, app: App, print: Print): Promise<void> {
  if (line === '') return;
  if (!line.startsWith('/')) return app.poke('say', line);
  const [command, argument = ''] = line.split(/\s+/);
  switch (command) {
    case '/invite':
      return print(`invite: ${await pals.invite()}`);
    case '/join':
      return print(`joined ${short(await pals.redeem(argument))}`);
    case '/latest':
      return (app.peek('/latest') as readonly Rumor[]).forEach(({ what }) => print(`  ${what}`));
    case '/pals':
      return pals.mutuals().forEach((peer) => print(`  ${short(peer)} ${peers.includes(peer) ? 'connected' : 'away'}`));
    case '/hops':
      return app.poke('gossip-config', { hops: Number(argument) });
    default:
      print(HELP);
  }
}

function short(peer: string): string {
  return peer.slice(0, 8);
}

/** When the app refuses a poke, the value of the error is the app's own sentence. */
function reason(error: unknown): string {
  if (error instanceof HearsayError && error.code === 'HEARSAY_REFUSED') return String(error.value);
  return error instanceof Error ? error.message : String(error);
}
