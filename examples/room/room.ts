/** All that the room asks of hearsay: who is here, lines for everybody or for one, and the connection. */
import { handlers, tabNode, withGossip, type Member, type TabStatus } from 'hearsay/gossip';
import * as z from 'zod/mini';

export const MAX_TEXT = 2_000;
/** So many lines of that length fit into one answer of 64 KiB. */
export const MAX_EARLIER = 10;

const name = z.string().check(z.maxLength(24));
const share = z.number().check(z.minimum(0), z.maximum(1));
const LINE = z.object({ id: z.number(), name, text: z.string().check(z.maxLength(MAX_TEXT)), at: z.number() });
const ASIDE = z.extend(LINE, { to: z.string(), toName: name });
/** `pointer` is a position on the floor, in shares of its width and height. */
const PERSON = z.object({ name, pointer: z.nullable(z.tuple([share, share])) });

export type Line = z.infer<typeof LINE>;
export type Aside = z.infer<typeof ASIDE>;
export type Person = z.infer<typeof PERSON>;

/** The page's own object. hearsay shares the calls of `say` and `whisper`. Each `by` is the author's proven id. */
export interface Page {
  say(line: Line): void;
  whisper(line: Aside): void;
  onLine(line: Line | Aside, from: { readonly by: string }): Promise<void>;
  /** The user's last lines for everybody. */
  ownLines(): Line[];
  onEarlier(lines: readonly Line[], by: string): void;
  onMembers(all: readonly Member<Person>[]): void;
  onStatus(status: TabStatus): void;
  /** The last `count` private lines to that member may not have arrived. */
  onLost(to: string, count: number): void;
  onError(error: Error): void;
}

const ROUTES = {
  line: { send: 'say', receive: 'onLine' },
  aside: { send: 'whisper', receive: 'onLine' },
  earlier: { receive: 'ownLines' },
} as const;

export function enter(room: string, page: Page, relay: string) {
  const tab = tabNode({ dir: room, bootstrap: [relay] });
  const wrapped = withGossip(handlers(page, ROUTES), {
    events: {
      line: { schema: LINE, signed: true },
      aside: { schema: ASIDE, signed: true, audience: ({ to }) => ({ to: [{ person: to }] }) },
      earlier: { schema: z.null(), reply: z.array(LINE).check(z.maxLength(MAX_EARLIER)) },
    },
    presence: PERSON,
    hear: 'anybody',
    tell: 'anybody',
  });
  const app = tab.run(room, wrapped, { everyTab: true });

  // A room forgets a line after ten minutes. Each member answers only for its own, so nobody can forge another's.
  async function askForEarlier(id: string): Promise<void> {
    page.onEarlier(await app.ask(id, 'earlier', null).catch(() => []), id); // The member may have left.
  }

  app.members$.subscribe(({ all, joined }) => {
    page.onMembers(all);
    for (const { id, isMe } of joined) if (!isMe) void askForEarlier(id);
  });
  app.status$.subscribe((status) => page.onStatus(status));
  app.events$.subscribe(({ name, value, peer = '', count = 1, error }) => {
    if (value === 'member-unreached' || value === 'member-refused') page.onLost(peer, count);
    if (name === 'failed' && error !== undefined) page.onError(error);
  });
  return { id: tab.id, present: (person: Person) => void app.present(person).catch(page.onError) };
}
