/** One run of a room's app with presence, private lines and requests. */
import type { HearsayNode } from '../../../src/full/hearsay-node.ts';
import { withGossip } from '../../../src/full/with-gossip.ts';
import { handlers } from '../../../src/wrapper/events/handlers.ts';
import { machine } from '../machine/machine.ts';

type Whisper = { to: string; text: string };

const EVENTS = {
  line: { schema: String },
  whisper: { schema: (data: unknown) => data as Whisper, audience: ({ to }: Whisper) => ({ to: [{ person: to }] }) },
  question: { schema: String, reply: String },
} as const;

/** What a member's user sees. */
export interface MemberListener {
  whispered(text: string, srcId: string): void;
  asked(text: string, byId: string | undefined): string | Promise<string>;
  /** The sender is told that this many of its lines may not have reached that member. */
  unreached(id: string | undefined, count: number): void;
}

export type MemberApp = Awaited<ReturnType<typeof runMemberApp>>;

export async function runMemberApp(
  node: HearsayNode,
  name: string,
  onLine: (text: string) => void,
  listener: MemberListener,
) {
  const object = {
    line: (text: string) => onLine(text),
    whisper: ({ text }: Whisper, { src }: { src: string }) => listener.whispered(text, src),
    question: (text: string, { by }: { by?: string | undefined }) => listener.asked(text, by),
  };
  const routes = {
    line: { receive: 'line' },
    whisper: { receive: 'whisper' },
    question: { receive: 'question' },
  } as const;
  const options = { events: EVENTS, presence: String, hear: 'anybody', tell: 'anybody' } as const;
  const app = await machine.time.until(node.run(name, withGossip(handlers(object, routes), options)));
  const member = {
    app,
    /** The value of its latest `present`. */
    value: undefined as string | undefined,
    /** The values by id, from the last emission of `members$`. */
    list: new Map<string, string>(),
  };
  app.members$.subscribe(({ all }) => (member.list = new Map(all.map(({ id, value }) => [id, value]))));
  app.events$.subscribe(({ name: event, value, peer, count = 0 }) => {
    if (event === 'stranded' && value === 'member-unreached') listener.unreached(peer, count);
  });
  return member;
}
