/** A room that anybody with its name can enter: a chat, and who is there with each pointer. page.ts draws it. */
import { handlers, tabNode, withGossip, type Sender } from 'hearsay';
import { sampleTime } from 'rxjs';
import * as z from 'zod';

const name = z.string().max(24);
const share = z.number().min(0).max(1);
const LINE = z.object({ name, text: z.string().max(500), at: z.number() });
/** `pointer` is a position on the floor, in shares of its width and height. */
const SIGN = z.object({ name, pointer: z.tuple([share, share]).nullable(), at: z.number() });

export type Line = z.infer<typeof LINE>;
export type Sign = z.infer<typeof SIGN>;
/** `by` is the proven id of the author. */
export type From = Sender & { readonly by: string };

/** The page's own object. hearsay shares the calls of `say` and `show`, and calls the others. */
export interface Room {
  say(line: Line): void;
  onLine(line: Line, from: From): void;
  show(sign: Sign): void;
  onSign(sign: Sign, from: From): void;
}

const EVERYBODY = { hops: 7, hear: 'anybody', tell: 'anybody' } as const;

/** @returns the id of this user, once the room's apps run */
export function enter(id: string, room: Room, relay: string): Promise<string> {
  const tab = tabNode({ dir: id, bootstrap: [relay] });

  const chat = handlers(room, { line: { send: 'say', receive: 'onLine' } });
  tab.run(`room/${id}`, withGossip(chat, { events: { line: { schema: LINE, signed: true } }, ...EVERYBODY }));

  // A sign is soon replaced by the next, so nobody stores it, and twenty a second are enough.
  const signs = withGossip(handlers(room, { sign: { send: 'show', receive: 'onSign' } }), {
    events: { sign: { schema: SIGN, signed: true } },
    durable: false,
    outgoing: sampleTime(50),
    ...EVERYBODY,
  });
  tab.run(`room/${id}/signs`, signs);

  return tab.use((node) => node.id);
}
