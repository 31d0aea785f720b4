// A friend's node, for routers.js. Arguments: the directory, and where to listen, if others can dial it.
//   in:  { type: 'invite' }, { type: 'redeem', link }
//   out: { result } or { error } for each of them, and first for the start; { directMs } when a link has moved to a
//   direct connection.
//   The result of `redeem` and `directMs` are the time since the latest `redeem` began.
import process, { argv, stdin } from 'node:process';
import { createInterface } from 'node:readline';
import { createNode } from 'hearsay';

const [, , dir, listen] = argv;
const emit = (message) => process.stdout.write(`${JSON.stringify(message)}\n`);
let beganMs = 0;
const passedMs = () => Math.round(performance.now() - beganMs);

const node = await createNode({ dir, listen: listen || false });
node.events$.subscribe(({ type, via }) => type === 'link-moved' && via === 'direct' && emit({ directMs: passedMs() }));

const commands = createInterface({ input: stdin });
commands.on('close', () => process.exit(0));
commands.on('line', async (line) => {
  const { type, link } = JSON.parse(line);
  try {
    if (type === 'invite') return emit({ result: await node.pals.invite() });
    beganMs = performance.now();
    await node.pals.redeem(link);
    emit({ result: passedMs() });
  } catch (error) {
    emit({ error: String(error) });
  }
});
emit({});
