/** Runs one plan, up to the first pair that the manual connects and the nodes do not, or another broken promise. */
import { machine } from '../machine/machine.ts';
import { AuthorOrder } from './author-order.ts';
import { Computer } from './computer.ts';
import { Internet } from './internet.ts';
import { Members, type MemberCounts } from './members.ts';
import { forbiddenIpsIn, mayDial, Oracle } from './oracle.ts';
import type { HostPlan, Kind, Plan, Step } from './plan.ts';

/** "After a partition heals, the halves normally merge within five minutes." */
const PATIENCE_MS = 300_000;
const LINE_EVERY_MS = 30_000;
/** The time that members get to learn of each other, and to save that. */
const LEARN_MS = 90_000;
/** Longer than a dial, and shorter than a link's heartbeat allows. */
const STALL_MS = 8_000;
/** "Others can call the laptop through its relay again within five seconds", or, for a router, "within 40". */
const CALLABLE_MS = { roam: 5_000, renumber: 40_000 };
const RECONNECT_ROUND_TRIPS = 10;
const MAX_AUTHORS = 6;
/** These members of each app also write before each step, so that links begin and end amid their lines. */
const TALKERS = 2;

export interface RunOptions {
  readonly isLogged?: boolean;
  /** Each host runs the previous release. */
  readonly isEarlier?: boolean;
}

export interface Outcome {
  readonly plan: Plan;
  readonly violation: { readonly kind: string; readonly text: string; readonly step: number } | undefined;
  readonly duties: number;
  /** The deliveries whose order was checked, and the lines that came too late for it. */
  readonly order: { readonly checked: number; readonly superseded: number };
  readonly members: MemberCounts;
  readonly lines: readonly string[];
}

interface Duty {
  readonly topic: string;
  readonly author: Computer;
  readonly reader: Computer;
}

export function run(plan: Plan, options: RunOptions): Promise<Outcome> {
  return new Run(plan, options).toEnd();
}

class Run {
  readonly #plan: Plan;
  readonly #options: RunOptions;
  readonly #internet: Internet;
  readonly #computers: readonly Computer[];
  readonly #oracle: Oracle<Computer>;
  readonly #members: Members;
  readonly #order = new AuthorOrder();
  readonly #lines: string[] = [];
  /** Their users have given them an invite, which names private addresses. */
  readonly #guests = new Set<HostPlan>();
  #violation: Outcome['violation'];
  #step = 0;
  #duties = 0;

  constructor(plan: Plan, options: RunOptions) {
    machine.reset(plan.seed, (error) => this.#broke('uncaught', `${(error as Error).stack}`));
    this.#plan = plan;
    this.#options = options;
    this.#internet = new Internet(plan.latencyMs);
    this.#internet.onDial = (from, ip) => {
      if (!mayDial(plan, from.plan, ip) && !this.#guests.has(from.plan))
        this.#broke('private-dial', `${from.plan.name} has dialled ${ip}`);
    };
    this.#internet.onStarved = ({ plan: { name } }) => this.#broke('starved', `${name} leaves its app no lookup`);
    this.#computers = plan.hosts.map((host) => this.#newComputer(host));
    this.#oracle = new Oracle(this.#computers);
    const all = this.#internet.hosts as Computer[];
    this.#members = new Members(plan.seed, all, this.#oracle, (kind, text) => this.#broke(kind, text));
  }

  async toEnd(): Promise<Outcome> {
    for (const step of this.#plan.steps) {
      this.#log('step', step);
      this.#members.stir('host' in step ? this.#named(step.host) : undefined);
      await this.#talk();
      await this.#take(step).catch((error: Error) => this.#broke('call-fails', `${error.stack}`));
      if (this.#violation !== undefined) break;
      this.#step += 1;
    }
    const superseded = this.#computers.reduce((sum, one) => sum + one.superseded, 0);
    const order = { checked: this.#order.checked, superseded };
    const counts = { duties: this.#duties, order, members: this.#members.counts };
    const outcome = { plan: this.#plan, violation: this.#violation, ...counts, lines: this.#lines };
    machine.uncaught = () => undefined;
    for (const computer of this.#internet.hosts as Computer[]) computer.kill();
    await machine.time.pass(1);
    return outcome;
  }

  async #talk(): Promise<void> {
    for (const topic of this.#topics.filter((name) => name.startsWith('app')))
      for (const author of this.#authorsOf(topic).slice(0, TALKERS)) author.say(topic, this.#order.next(topic, author));
    await machine.time.pass(0);
  }

  get #topics(): readonly string[] {
    return [...new Set(this.#plan.hosts.flatMap((host) => Object.keys(host.topics)))];
  }

  #authorsOf(topic: string): readonly Computer[] {
    return this.#computers.filter(({ isOpen, plan }) => isOpen && (plan.topics[topic] ?? 'hear') !== 'hear');
  }

  async #take(step: Step): Promise<void> {
    if (step.do === 'wait') return machine.time.pass(step.ms);
    if (step.do === 'check') return this.#check();
    if (step.do === 'partition') return this.#partition(step.hosts, step.ms);
    // Shrinking removes hosts.
    const host = this.#named(step.host);
    if (host === undefined) return;
    switch (step.do) {
      case 'start':
        return host.start();
      case 'open':
        return this.#open(host, this.#plan.setUp === 'friends');
      case 'stop':
        return host.stop();
      case 'kill':
        return host.kill();
      case 'move':
        if (!host.isOn) host.moves += 1;
        return;
      case 'stall':
        return this.#stall(host);
      case 'invite':
        return step.guest === undefined ? this.#inviteNewPage(host) : this.#invite(host, this.#named(step.guest));
      case 'earlyInvite':
        return this.#inviteAtOnce(host, step.kind);
      case 'roam':
      case 'renumber':
        return this.#callAtNewAddress(host, step.do, step.count);
      case 'containers':
        return this.#runContainers(host, step.count);
      case 'visitors':
        return this.#visit(host, step.count);
    }
  }

  async #open(host: Computer, hasFriends: boolean): Promise<void> {
    if (host.isOpen) return;
    await host.open(hasFriends);
    this.#members.opened(host);
  }

  /** Lets some members of each topic send lines until each reader has one of each. */
  async #check(): Promise<void> {
    const duties = this.#dutiesNow();
    this.#duties += duties.length;
    const texts = new Map<string, readonly string[]>();
    const keyOf = ({ topic, author }: Duty): string => `${topic} ${author.plan.name}`;
    let left = duties;
    for (let ms = 0; ms < PATIENCE_MS && left.length > 0; ms += 1_000) {
      if (ms % LINE_EVERY_MS === 0)
        for (const [key, { topic, author }] of new Map(left.map((duty) => [keyOf(duty), duty]))) {
          const text = this.#order.next(topic, author);
          texts.set(key, [...(texts.get(key) ?? []), text]);
          author.say(topic, text);
        }
      await machine.time.pass(1_000);
      left = left.filter((duty) => !texts.get(keyOf(duty))?.some((text) => duty.reader.heard.has(text)));
    }
    if (left[0] !== undefined) return this.#missed(left[0], `${left.length} of ${duties.length}`);
    await machine.time.pass(LEARN_MS);
    for (const pair of this.#oracle.friends) this.#oracle.remember('friends', pair);
    for (const { topic, author } of new Map(duties.map((duty) => [keyOf(duty), duty])).values())
      if (topic !== 'friends') {
        const members = [author, ...this.#oracle.audience(topic, author)];
        this.#oracle.remember(topic, members, (a, b) => a.neighbours.get(topic)?.has(b.id) === true);
      }
    await this.#members.check(PATIENCE_MS);
  }

  #dutiesNow(): readonly Duty[] {
    const inTopics = this.#topics.flatMap((topic) => {
      const authors = this.#authorsOf(topic);
      const chosen = authors.filter((_, index) => index % Math.ceil(authors.length / MAX_AUTHORS) === 0);
      return chosen.flatMap((author) =>
        this.#oracle.audience(topic, author).map((reader) => ({ topic, author, reader })),
      );
    });
    const amongFriends = this.#oracle.friends.flatMap(([one, other]) => [
      { topic: 'friends', author: one, reader: other },
      { topic: 'friends', author: other, reader: one },
    ]);
    return [...inTopics, ...amongFriends];
  }

  #missed({ topic, author, reader }: Duty, share: string): void {
    const neighboursOf = ({ neighbours }: Computer): string[] =>
      [...(neighbours.get(topic) ?? [])].map((id) => this.#nameOf(id));
    const shown = (one: Computer): string =>
      `${one.plan.name} (${one.plan.kind}, ${one.plan.topics[topic] ?? 'friend'}, neighbours: ${neighboursOf(one)})`;
    const isAlone = [author, reader].some((one) => neighboursOf(one).length === 0);
    const kind = topic === 'friends' ? 'friends-apart' : isAlone ? 'left-out' : 'split';
    this.#broke(kind, `${share}: ${topic} from ${shown(author)} to ${shown(reader)}`);
  }

  async #invite(host: Computer, guest: Computer | undefined): Promise<void> {
    if (guest?.node === undefined || host.node === undefined || !this.#oracle.canInvite(host, guest)) return;
    const { time } = machine;
    const { pals } = guest.node;
    this.#duties += 1;
    let code: unknown;
    for (const endMs = time.nowMs + PATIENCE_MS; time.nowMs < endMs; await time.pass(LINE_EVERY_MS)) {
      code = await time.until(host.node.pals.invite().then((link) => pals.redeem(link))).then(
        () => undefined,
        (error: { code?: string }) => error.code ?? error,
      );
      if (code === undefined) return this.#computers.includes(guest) ? this.#oracle.befriend(host, guest) : undefined;
    }
    const [inviter, invited] = [host, guest].map(({ plan }) => `${plan.name} (${plan.kind})`);
    this.#broke('invite', `${code}: of ${inviter}, with the reach ${host.node.reach.who}, by ${invited}`);
  }

  async #inviteNewPage(host: Computer): Promise<void> {
    const guest = await this.#startVisitor({ kind: 'page', bootstrap: host.plan.bootstrap, topics: {} });
    this.#guests.add(guest.plan);
    await this.#invite(host, guest);
    await guest.stop();
  }

  /** The first invite must work, since its user has sent it off. */
  async #inviteAtOnce(relay: Computer, kind: Kind): Promise<void> {
    if (!relay.isOn) return;
    const given = { bootstrap: [relay.plan.name], topics: {} };
    const guest = await this.#startVisitor({ ...given, kind: 'page' });
    const host = await this.#startVisitor({ ...given, kind }, -2);
    if (host.node === undefined || guest.node === undefined) return;
    const { pals } = guest.node;
    this.#guests.add(guest.plan);
    this.#duties += 1;
    await machine.time
      .until(host.node.pals.invite().then((link) => pals.redeem(link)))
      .catch(({ code }: { code?: string }) => this.#broke('invite', `${code}: the first of a new user (${kind})`));
  }

  /** Gives a host `count` new addresses in a row. The first call after the last must succeed. */
  async #callAtNewAddress(host: Computer, how: keyof typeof CALLABLE_MS, count: number): Promise<void> {
    const guest = await this.#startVisitor({ kind: 'page', bootstrap: host.plan.bootstrap, topics: {} });
    this.#guests.add(guest.plan);
    if (host.node === undefined || guest.node === undefined || !this.#oracle.canInvite(host, guest)) return;
    const link = await machine.time.until(host.node.pals.invite());
    for (let left = count; left > 0; left -= 1) {
      if (how === 'roam') host.roam();
      else this.#internet.renumber(host.plan.site);
      await machine.time.pass(CALLABLE_MS[how] + RECONNECT_ROUND_TRIPS * 2 * this.#plan.latencyMs);
    }
    this.#duties += 1;
    await machine.time.until(guest.node.pals.redeem(link)).catch(({ code }: { code?: string }) => {
      this.#broke('invite', `${code}: of ${host.plan.name} (${host.plan.kind}), after the step ${how}`);
    });
    await guest.stop();
  }

  /** Reachable members come and go, one after another. */
  async #visit(host: Computer, count: number): Promise<void> {
    const topics = Object.fromEntries(Object.keys(host.plan.topics).map((topic) => [topic, 'both' as const]));
    const { hasPresence = false } = host.plan;
    for (let left = host.isOpen ? count : 0; left > 0; left -= 1) {
      const visitor = await this.#startVisitor({ kind: 'public', bootstrap: [host.plan.name], topics, hasPresence });
      await machine.time.pass(4_000);
      await visitor.stop();
    }
  }

  async #startVisitor(given: Omit<HostPlan, 'name' | 'site'>, site = -1): Promise<Computer> {
    const visitor = this.#newComputer({ name: `V${this.#internet.hosts.length}`, site, ...given });
    await visitor.start();
    await this.#open(visitor, false);
    return visitor;
  }

  /** Each container adds an interface, and removes it again. */
  async #runContainers(host: Computer, count: number): Promise<void> {
    for (let left = host.plan.kind === 'page' ? 0 : 2 * count; left > 0; left -= 1) {
      host.hasContainer = !host.hasContainer;
      for (const wake of [...host.wakers]) machine.guarded(wake);
      await machine.time.pass(6_000);
    }
  }

  #stall(host: Computer): void {
    host.isStalled = true;
    setTimeout(() => {
      host.isStalled = false;
      this.#internet.resume();
    }, STALL_MS);
  }

  async #partition(names: readonly string[], ms: number): Promise<void> {
    for (const computer of this.#computers) computer.side = Number(names.includes(computer.plan.name));
    await machine.time.pass(ms);
    for (const computer of this.#computers) computer.side = 0;
    this.#internet.resume();
  }

  #newComputer(plan: HostPlan): Computer {
    const computer = new Computer(plan, this.#internet, this.#options.isEarlier);
    computer.onEvent = (event) => this.#log(plan.name, event);
    computer.onLine = (text) => {
      const fault = this.#order.heard(computer, text);
      if (fault !== undefined) this.#broke('order', fault);
    };
    computer.listenerOf = (topic) => this.#members.listenerOf(computer, topic);
    if (this.#plan.hosts.some(({ hasPresence }) => hasPresence))
      computer.onPlaintext = (message) => this.#read(computer, message);
    return computer;
  }

  #read(reader: Computer, { buffer, byteOffset, length }: Uint8Array): void {
    const plaintext = Buffer.from(buffer, byteOffset, length).toString('latin1');
    this.#members.read(reader, plaintext);
    if (this.#guests.has(reader.plan)) return;
    // "A friend or neighbour on 0.12 sends its own to everybody."
    for (const ip of forbiddenIpsIn(this.#plan, reader.plan, plaintext))
      if (!(this.#internet.hosts as Computer[]).some((one) => one.isEarlier && one.ipsSoFar.has(ip)))
        this.#broke('private-address', `${reader.plan.name} has learned ${ip}`);
  }

  #named(name: string): Computer | undefined {
    return this.#computers.find(({ plan }) => plan.name === name);
  }

  #nameOf(id: string): string {
    return (this.#internet.hosts as Computer[]).find((one) => one.id === id)?.plan.name ?? id.slice(0, 4);
  }

  #broke(kind: string, text: string): void {
    this.#violation ??= { kind, text, step: this.#step };
  }

  #log(who: string, what: unknown): void {
    if (this.#options.isLogged !== true) return;
    const text = JSON.stringify(what, (_, value) =>
      value instanceof Error ? `${value.message} ${value.cause}` : value,
    );
    const named = text.replaceAll(/[0-9a-f]{32,}/g, (id) => this.#nameOf(id));
    this.#lines.push(`${(machine.time.nowMs / 1_000).toFixed(2)} ${who} ${named}`);
  }
}
