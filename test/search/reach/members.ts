/** Lets the members of a plan's rooms change their values, whisper and ask, and holds that against the oracles. */
import { seededRandom, type Random } from '../../../src/base/random.ts';
import { machine } from '../machine/machine.ts';
import type { Computer } from './computer.ts';
import { DirectMessages, isOpen, replyTo, shown, type Direct } from './direct-messages.ts';
import type { MemberApp, MemberListener } from './member-app.ts';
import { chainedTo, faultInList, type Member } from './member-lists.ts';
import type { Oracle } from './oracle.ts';

/** "A member stays listed for 5 s after its last link has ended", and a link may have changed just now. */
const LIST_MS = 10_000;
/** A line is given up after "30 s without an answer", and a request times out then. A dial may be under way. */
const DIRECT_MS = 90_000;
/** "While `status.connection` is `offline`, a line to any id waits, for up to ten minutes." */
const OUTAGE_MS = 600_000;
/** A reply at once, one within a link's idle second, and two for which the asker must hold the link. */
const HANDLER_MS = [0, 300, 3_000, 0, 12_000];
const PAIRS = 3;
const BACK_MS = 20_000;

export interface MemberCounts {
  /** The lists that were checked. */
  lists: number;
  /** The private lines that have arrived, and those that have not, of which the sender was told. */
  whispers: number;
  told: number;
  replies: number;
}

interface Running extends Member {
  readonly topic: string;
  readonly computer: Computer;
  readonly run: MemberApp;
}

export class Members {
  readonly #computers: readonly Computer[];
  readonly #oracle: Oracle<Computer>;
  readonly #broke: (kind: string, text: string) => void;
  readonly #random: Random;
  readonly #direct: DirectMessages;
  #values = 0;
  #lists = 0;
  #replies = 0;

  /** @param computers gets the visitors, too */
  constructor(
    seed: number,
    computers: readonly Computer[],
    oracle: Oracle<Computer>,
    broke: (kind: string, text: string) => void,
  ) {
    this.#computers = computers;
    this.#oracle = oracle;
    this.#broke = broke;
    this.#random = seededRandom(`members ${seed}`);
    this.#direct = new DirectMessages(broke);
  }

  get counts(): MemberCounts {
    const { lines } = this.#direct;
    const whispers = lines.filter(({ isHandled }) => isHandled).length;
    const told = lines.filter(({ isHandled, end }) => !isHandled && end === 'told').length;
    return { lists: this.#lists, whispers, told, replies: this.#replies };
  }

  listenerOf({ plan: { name } }: Computer, topic: string): MemberListener {
    const nameOf = (id: string | undefined): string => this.#computers.find((one) => one.id === id)?.plan.name ?? '?';
    return {
      whispered: (text, src) => this.#direct.handled(text, { topic, from: nameOf(src), to: name }),
      asked: (text, by) => {
        this.#direct.handled(text, { topic, from: nameOf(by), to: name });
        const [reply, ms] = [replyTo(text), HANDLER_MS[this.#random.below(HANDLER_MS.length)]];
        return ms === 0 ? reply : new Promise((done) => setTimeout(() => done(reply), ms));
      },
      unreached: (id, count) => this.#direct.told({ topic, from: name, to: nameOf(id) }, count),
    };
  }

  read({ plan }: Computer, plaintext: string): void {
    this.#direct.read(plan.name, plaintext);
  }

  /** One start in five goes without a value, until a later step gives it one. */
  opened(computer: Computer): void {
    for (const run of computer.rooms.values()) if (this.#random.below(5) > 0) this.#present(computer.plan.name, run);
  }

  /** Before a step, its host or any member exchanges messages with a room mate, who may be off, or no member. */
  stir(host: Computer | undefined): void {
    const all = this.#running;
    const member = this.#oneOf(all.filter(({ computer }) => computer === host)) ?? this.#oneOf(all);
    if (member === undefined) return;
    const { topic, computer, name, run } = member;
    if (this.#random.below(2) === 0) this.#present(name, run);
    const other = this.#oneOf(this.#computers.filter((one) => one !== computer && topic in one.plan.topics));
    if (other === undefined) return;
    this.#write(member, other);
    const back = all.find((one) => one.computer === other && one.topic === topic);
    if (back !== undefined) this.#write(back, computer);
  }

  /** Call it once the network has been quiet. @param patienceMs the time that the overlay may still need */
  async check(patienceMs: number): Promise<void> {
    if (this.#running.length === 0) return;
    const byLinks = (): string | undefined => this.#faultInLists(chainedTo);
    if (!(await this.#within(LIST_MS, 'list', byLinks))) return;
    for (const { name, run } of this.#running.filter(() => this.#random.below(3) === 0))
      for (let left = 2; left > 0; left -= 1) this.#present(name, run);
    if (!(await this.#within(LIST_MS, 'list', byLinks))) return;
    if (!(await this.#within(patienceMs, 'list', () => this.#faultInLists((one, all) => this.#due(one, all))))) return;
    this.#lists += this.#running.length;
    await this.#checkDirect();
  }

  /** In a room of members alone, the plan says who is connected. */
  #due(reader: Running, members: readonly Running[]): readonly Member[] {
    const { topic, computer } = reader;
    const isPure = this.#computers.every((one) => !one.isOpen || !(topic in one.plan.topics) || one.rooms.has(topic));
    const audience = isPure ? this.#oracle.audience(topic, computer) : [];
    return members.filter((one) => audience.includes(one.computer));
  }

  #faultInLists(due: (reader: Running, members: readonly Running[]) => readonly Member[]): string | undefined {
    for (const [topic, members] of Map.groupBy(this.#running, (one) => one.topic))
      for (const reader of members) {
        const fault = faultInList(reader, members, due(reader, members));
        if (fault !== undefined) return `${fault}, in ${topic}`;
      }
    return undefined;
  }

  async #checkDirect(): Promise<void> {
    const all = this.#running;
    const sent: Direct[] = [];
    const write = (from: Running, to: Running): void => {
      const isDue = from.neighbours.has(to.id) || this.#oracle.canDial(from.computer, to.computer);
      const messages = this.#write(from, to.computer);
      if (isDue) sent.push(...messages);
    };
    for (let left = PAIRS; left > 0; left -= 1) {
      const from = this.#oneOf(all)!;
      const mates = all.filter(({ topic }) => topic === from.topic);
      const chained = chainedTo(from, mates);
      const to = this.#oneOf(mates.filter((one) => one !== from && chained.includes(one)));
      if (to === undefined) continue;
      write(from, to);
      // The reader writes back just as the sender closes their idle link, or else after a while.
      const back = Promise.withResolvers<void>();
      from.computer.onLinkDown = (peer) => peer === to.id && back.resolve();
      setTimeout(back.resolve, BACK_MS);
      await machine.time.until(back.promise);
      write(to, from);
    }
    const isMet = ({ text, isHandled, end }: Direct): boolean =>
      text.startsWith('secret') ? isHandled : end === 'replied';
    await this.#within(DIRECT_MS, 'unreached', () => {
      const missing = sent.find((one) => !isMet(one));
      return missing && `${shown(missing)} ends with ${missing.end ?? 'nothing'}`;
    });
    // The saved lines of a sender who is off go on at its next start.
    const linked = all.filter(({ neighbours }) => neighbours.size > 0);
    await this.#within(DIRECT_MS, 'silent-loss', () => this.#openLineOf(linked));
    await this.#within(OUTAGE_MS + DIRECT_MS, 'silent-loss', () => this.#openLineOf(all));
  }

  #openLineOf(senders: readonly Running[]): string | undefined {
    const isTheirs = ({ from, topic }: Direct): boolean =>
      senders.some((one) => one.name === from && one.topic === topic);
    const open = this.#direct.lines.find((line) => isOpen(line) && isTheirs(line));
    return open && shown(open);
  }

  /** @returns whether the fault has ended in time */
  async #within(ms: number, kind: string, faultNow: () => string | undefined): Promise<boolean> {
    for (let left = ms; ; left -= 1_000) {
      const fault = faultNow();
      if (fault === undefined) return true;
      if (left <= 0) return (this.#broke(kind, fault), false);
      await machine.time.pass(1_000);
    }
  }

  #present(name: string, run: MemberApp): void {
    this.#values += 1;
    run.value = `${name} ${this.#values}`;
    run.app.present(run.value).catch(machine.uncaught);
  }

  /** Sends two private lines and a request. */
  #write({ topic, name, run: { app } }: Running, { id, plan }: Computer): readonly Direct[] {
    const direct = this.#direct;
    const route = { topic, from: name, to: plan.name };
    const lines = [direct.next('secret', route), direct.next('secret', route)];
    for (const line of lines)
      app.publish('whisper', { to: id, text: line.text }).catch((error) => direct.lineFailed(line, causeOf(error)));
    const request = direct.next('question', route);
    app.ask(id, 'question', request.text).then(
      (reply) => {
        this.#replies += 1;
        direct.replied(request, reply);
      },
      (error) => direct.requestFailed(request, causeOf(error)),
    );
    return [...lines, request];
  }

  get #running(): readonly Running[] {
    return this.#computers.flatMap((computer) =>
      Array.from(computer.rooms, ([topic, run]) => {
        const { id, plan, neighbours } = computer;
        const seen = { value: run.value, list: run.list, neighbours: neighbours.get(topic) ?? new Set<string>() };
        return { topic, computer, run, id, name: plan.name, ...seen };
      }),
    );
  }

  #oneOf<T>(items: readonly T[]): T | undefined {
    return items.length === 0 ? undefined : items[this.#random.below(items.length)];
  }
}

function causeOf(error: unknown): string {
  const { code, value } = error as { code?: string; value?: unknown };
  return String(code === 'HEARSAY_REFUSED' || code === 'HEARSAY_BAD_DATA' ? value : (code ?? error));
}
