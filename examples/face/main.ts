/**
 * Your friends' faces on a page. Ann runs `npm run example -- face Ann ann.jpg`, and sends the invite that it prints to
 * Bob. Bob runs `npm run example -- face Bob bob.jpg '<invite>'`.
 */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createInterface } from 'node:readline';
import { createNode } from 'hearsay';
import { faces, type Face } from './face.ts';

export async function main(
  print: (line: string) => void,
  [name = 'Ann', picture, invite] = process.argv.slice(2),
): Promise<void> {
  await using node = await createNode({ dir: `./${name}`, name, limits: { maxPayloadBytes: 2 ** 20 } });
  const app = await node.run('face', faces);
  app.received$.subscribe(
    ({ mark, data }) => mark === 'face' && print(`${data.name} has a new face. Reload the page.`),
  );
  if (picture) await app.poke('wear', { name, picture: new Uint8Array(await readFile(picture)) });
  if (invite) await node.pals.redeem(invite);

  // Only for this computer.
  const server = createServer((_request, response) => response.end(pageOf(app.peek('/') as Face[]))).listen(
    0,
    '127.0.0.1',
  );
  await once(server, 'listening');
  print(`Your friends: http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  print(await node.pals.invite());
  // Each invite lets one friend in. Press Enter for another one.
  for await (const _line of createInterface({ input: process.stdin })) print(await node.pals.invite());
  server.close();
}

function pageOf(all: readonly Face[]): string {
  const figures = all.map(
    ({ name, picture }) =>
      `<figure><img src="data:image/png;base64,${Buffer.from(picture).toString('base64')}"><figcaption>${name.replace(/[&<]/g, (sign) => `&#${sign.charCodeAt(0)};`)}</figcaption></figure>`,
  );
  return `<!doctype html>
<meta charset="utf-8">
<title>Faces</title>
<style>
  body { font: 1.1rem system-ui; text-align: center; margin: 2rem }
  figure { display: inline-block; margin: 1rem }
  img { width: 10rem; height: 10rem; object-fit: cover; border-radius: 50%; display: block; margin-bottom: .5rem }
</style>
${figures.join('\n')}`;
}
