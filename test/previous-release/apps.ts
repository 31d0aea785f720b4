/** The apps of these tests, as either release runs them. */
import * as z from 'zod';
import type { Attachment, Group, PeerId, SharingOptions } from '../../src/index.ts';
import type { Device } from './mixed-network.ts';

const Note = z.object({ text: z.string(), to: z.string() });
const SCHEMAS = {
  line: z.string(),
  signed: { schema: z.string(), signed: true },
  note: {
    schema: Note,
    repeat: true,
    audience: ({ to }: z.infer<typeof Note>) => ({ to: [{ person: to as PeerId }] }),
  },
  offer: { schema: z.object({ id: z.string(), what: z.string() }), signed: true, key: 'id', ttlMs: 30 * 86_400_000 },
  answer: z.string(),
  claim: { schema: z.string(), signed: true, direct: true },
} as const;

export type Chat = Awaited<ReturnType<typeof chatOf>>;

/** Runs an app with plain, signed and addressed messages, items and replies. */
export async function chatOf(device: Device, options: SharingOptions = {}) {
  const marks = device.release.defineMarks(SCHEMAS);
  const got: string[] = [];
  const agent = device.release.defineAgent({
    onAgent(wire, sign) {
      const heard = marks.heard(wire, sign);
      if (heard?.mark === 'line') got.push(heard.data);
      if (heard?.mark === 'signed') got.push(`${heard.data} by ${heard.by}`);
      if (heard?.mark === 'note') got.push(heard.data.text);
    },
  });
  const app = await device.run('chat', device.release.withGossip(agent, { marks, ...options }));
  return {
    app,
    got,
    say: (...lines: readonly string[]) => Promise.all(lines.map((line) => app.publish('line', line))),
    offer: (id: string, what = id) => app.publish('offer', { id, what }),
    offers: () => Object.fromEntries(app.items('offer').map(({ data }) => [data.id, data.what])),
    addressOf: (id: string) => app.items('offer').find(({ data }) => data.id === id)!.address,
    replies: () => app.replies().map(({ data }) => data),
  };
}

/** Several chunks, no two of which are equal. */
export const PHOTO = Uint8Array.from({ length: 300_000 }, (_, at) => at % 251);

export type Post = string | Attachment;

export const namesIn = (group: Group<Post>): string[] => group.people.map(({ name }) => name).sort();

export const linesIn = (group: Group<Post>): string[] =>
  group.history.map(({ from, data }) => `${from.name}: ${typeof data === 'string' ? data : data.name}`);

export async function sendPhoto(group: Group<Post>): Promise<void> {
  await group.send(await group.attach(PHOTO, { name: 'photo' }));
}

export async function hasPhoto(group: Group<Post>): Promise<boolean> {
  const photo = group.history.map(({ data }) => data).find((data) => typeof data !== 'string');
  return photo !== undefined && Buffer.from(await (await group.file(photo).blob()).arrayBuffer()).equals(PHOTO);
}

export const textOf = ({ release }: Device, group: Group<Post>) => release.openDoc(group).getText('text');
