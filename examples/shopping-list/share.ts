/** A shopping list with a chat beside it, in Node and in a browser tab. */
import { createNode, type NodeOptions } from 'hearsay';
import { openDoc } from 'hearsay/yjs';

export async function share(options: NodeOptions, link?: string) {
  const node = await createNode(options);
  const chat = link ? await node.accept<string>(link, { as: 'home' }) : await node.group<string>('home');
  return { node, chat, list: openDoc(chat).getArray<string>('shopping') };
}
