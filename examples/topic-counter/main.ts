/** Counts in a topic, one number per second, and prints the numbers of others until Ctrl-C. */
import { parseArgs } from 'node:util';
import { createNode } from 'hearsay';

const EVERY_MS = 1_000;

export async function main(print: (line: string) => void, args: string[] = process.argv.slice(2)): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      dir: { type: 'string', default: './topic-counter' },
      listen: { type: 'string', default: 'ws://127.0.0.1:0' },
      // Addresses of other members. Without any, the node waits for others to connect.
      bootstrap: { type: 'string', multiple: true, default: [] },
    },
  });
  await using node = await createNode({ dir: values.dir, listen: values.listen });
  // Everybody counts from 1. Without `repeat`, equal numbers would be the same message.
  await using topic = await node.join({ name: '/example/topic1', bootstrap: values.bootstrap, repeat: true });
  print(`join me at ${node.addresses.join(' ')}`);

  let counter = 0n;
  const counting = setInterval(() => {
    counter += 1n;
    const message = Buffer.alloc(8);
    message.writeBigUInt64BE(counter);
    // Waits for the first neighbour.
    void topic.gossip(message);
  }, EVERY_MS);
  // Not `once`: under npm, one Ctrl-C can arrive twice.
  process.on('SIGINT', () => {
    clearInterval(counting);
    void topic.leave();
  });
  for await (const message of topic) print(`topic1 message: ${Buffer.from(message).readBigUInt64BE()}`);
}
