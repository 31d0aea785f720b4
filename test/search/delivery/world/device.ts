/** A user's device. It tells the ledger all that its user can see, through the public API. */
import { isDeepStrictEqual } from 'node:util';
import type { HearsayError } from '../../../../src/base/errors.ts';
import type { Backup } from '../../../../src/extensions/devices/backup/backup.ts';
import type { NodeOptions } from '../../../../src/full/node-options.ts';
import { PROBLEMS, type ProblemsOption } from '../../../../src/node/problems/problems-option.ts';
import type { GossipConfig, Whos } from '../../../../src/wrapper/config.ts';
import type { Observable } from 'rxjs';
import type { Disk } from '../../machine/disk.ts';
import { machine } from '../../machine/machine.ts';
import type { Person } from '../history.ts';
import type { Choice, Message } from '../model/ledger.ts';
import type { List as PolicyList, Phone, Report } from '../model/phone.ts';
import { checkDelivery, checkForgotten, checkReport, checkScreen } from '../model/safety.ts';
import { checkCounted } from '../model/stranded.ts';
import { setupOf, unstatedHops, type Setup } from '../tables/core.ts';
import {
  appOf,
  itemMarksOf,
  LABEL,
  numberOf,
  numbersIn,
  type App,
  type Data,
  type Listener,
  type Version,
} from './app.ts';
import { Computer, running } from './computer.ts';
import { configOf, CoreApp } from './core-app.ts';
import { isBadAddress, isInjected, isOfApp, isRefusal, isUnreachable } from './expected-errors.ts';
import { runList, type List } from './list.ts';
import { noteCells } from './places.ts';
import { checkCoreReport } from './status-checks.ts';
import { followStems } from './stems.ts';
import { EchoingPort, LateEmitter, type Target } from './targets.ts';
import type { World } from './world.ts';

const ROUTINE = /^(addresses|bootstrapped|dial-failed|no-commands)/;
const TARGETS = { Ann: undefined, Bob: EchoingPort, Cat: LateEmitter, Dan: undefined };

interface Event {
  readonly name?: string;
  readonly type?: string;
  readonly error?: unknown;
  readonly count?: number | undefined;
  readonly reason?: string | undefined;
  readonly peer?: string | undefined;
  readonly agent?: string | undefined;
  readonly detail?: unknown;
  readonly value?: unknown;
}

/** The numbers of the lines that an event hands back. */
const linesIn = (value: unknown): readonly number[] =>
  Array.isArray(value) ? value.map((one) => numberOf(one?.data?.text ?? '')) : [];

export const allowsClosing = ({ unconfirmed, isSyncing, isKeeperAway, isKeeperFull }: App['status']): boolean =>
  unconfirmed === 0 && !isSyncing && !isKeeperAway && !isKeeperFull;

export class Device extends Computer {
  /** What the model knows of it. */
  readonly phone: Phone;
  version: Version = 'whole';
  /** At the next start, its handler never returns. */
  hangs = false;
  /** What `onWatch` says from the start of each run. */
  verdict: CoreApp['verdict'];
  /** Whether its handler ends the process at a line. */
  diesAt: ((line: Message) => boolean) | undefined;
  backup: { readonly file: Backup; readonly tick: number } | undefined;
  copy: { readonly disk: Disk; readonly tick: number } | undefined;
  list: List | undefined;
  target: Target | undefined;
  core: CoreApp | undefined;
  readonly greeted = new Set<string>();
  /** The numbers that `received$` has emitted, which stand for the saved state of a target. */
  readonly received = new Set<number>();
  /** The lines on their way to an emitter's listeners, who learn no sender, and may get them in a later run. */
  readonly underWay = new Map<number, { readonly src: string; readonly isAgain: boolean }>();
  /** The calls of the core's app, for a handler that awaits them. */
  readonly calls: (Promise<unknown> | undefined)[] = [];
  /** The changes of trust that have been called, and have not settled. */
  readonly changing = new Set<Choice>();
  hasChosenHops = false;
  lastLineId: string | undefined;
  readonly usedRelays = new Set<string>();
  readonly #emitted: { posts?: unknown; replies?: unknown } = {};
  /** The last `count` of `dropped` for each reason, which is a total since the start. */
  readonly #dropped = new Map<string | undefined, number>();
  /** How often each message was written to the disk, less the writes that a power cut has undone. */
  readonly #writes = new Map<number, number>();
  #app: App | undefined;
  /** Only a device of the core has one. */
  readonly #setup: Setup | undefined;
  #config: GossipConfig | undefined;
  #isClosing = false;
  /** A simulated node is quiet by default. The node adds its problems. */
  #problems: Pick<ProblemsOption, 'shared'> & { isQuiet: false } = { isQuiet: false };

  constructor(world: World, person: Person) {
    const phone = world.ledger.addPhone(person);
    super(world, phone.name);
    this.phone = phone;
    this.#setup = world.settings.core && setupOf(world.settings, person);
    this.#config = this.#setup && configOf(this.#setup);
  }

  get app(): App {
    return running(this.#app);
  }

  get isOpen(): boolean {
    return this.#app !== undefined;
  }

  get items() {
    return this.hasItems ? itemMarksOf(this.version).flatMap((mark) => this.app.items(mark)) : [];
  }

  get hasItems(): boolean {
    return this.version !== 'no-items' && this.#setup === undefined;
  }

  get isDurable(): boolean {
    return this.#setup?.durable !== false && this.version !== 'volatile';
  }

  get replies() {
    return this.hasItems ? this.app.replies() : [];
  }

  /** Its page says "You can close this tab". */
  get mayClose(): boolean {
    return allowsClosing(this.app.status);
  }

  get isServed(): boolean {
    return (
      this.node.metrics().outbox?.keepers.every(({ state }) => state === 'ready') ?? this.world.relays.length === 0
    );
  }

  get hasStaleStream(): boolean {
    if (!this.isOpen || !this.hasItems) return false;
    return !isDeepStrictEqual(this.#emitted, { posts: this.app.items('post'), replies: this.replies });
  }

  async start(options: Partial<NodeOptions> = {}): Promise<void> {
    if (this.isOn) return;
    const { settings, relays, ledger } = this.world;
    const { noOutbox, listens } = settings;
    this.#problems = { isQuiet: false };
    const pick = (names: RegExp) => Object.fromEntries(Object.entries(settings).filter(([name]) => names.test(name)));
    const given = {
      name: this.phone.person,
      limits: {
        ...(this.phone.person === 'Cat' && pick(/^maxPayloadBytes$/)),
        ...(this.#setup?.closeTimeoutMs && { closeTimeoutMs: this.#setup.closeTimeoutMs }),
        ...(this.#setup?.maxUnread && { maxUnread: this.#setup.maxUnread }),
        ...pick(/^(maxPayloadWindowBytes|maxSavedBytes|maxLogBytes|maxQueued\w+|maxUnread|maxSeen)$/),
      },
      ...((noOutbox || listens) && { listen: this.address }),
      ...(settings.core && { [PROBLEMS]: this.#problems }),
      ...(settings.open && { bootstrap: this.world.devices.flatMap((one) => (one === this ? [] : one.address)) }),
      ...(!noOutbox && { keepers: relays.map(({ address }) => address), outbox: this.world.hasOutboxes }),
    };
    for (const { name } of relays) this.usedRelays.add(name);
    this.#dropped.clear();
    this.#isClosing = false;
    this.phone.starts.push(ledger.tick());
    this.phone.handledAtStart = this.phone.handled.size;
    this.disk.onFailure = () => noteCells(this, 'a failed write');
    this.disk.onWrite = (value) => {
      for (const number of numbersIn(value)) {
        // An unblock takes effect before its call resolves, and a crash can come between the two.
        if (settings.core && this.phone.policy.blocked.length > 0) this.glance();
        const message = ledger.message(number);
        ledger.holds(this.phone, message);
        this.#writes.set(number, (this.#writes.get(number) ?? 0) + 1);
        if (message.by === this.phone && this.#setup?.form !== 'offering') message.isWritten = true;
      }
    };
    await this.boot({ ...given, ...options }, pick(/^max(Quarantined|Held|UnreadBytes)/), () => {
      this.#follow(this.node.events$, (event) => this.#told(event));
      this.#follow(this.node.pals.changes$, () => this.lookAtPolicy());
      this.lookAtPolicy();
      if (settings.core && settings.pass && noOutbox) followStems(this);
    });
  }

  /** A start that has met a failed read is repeated, with the same node if that has started. */
  async open(options?: Partial<NodeOptions>): Promise<void> {
    const { failedReads } = this.disk;
    try {
      await this.#open(options);
    } catch (error) {
      if (this.disk.failedReads === failedReads || !isInjected(this, error)) throw error;
      if (!this.isOn) this.kill();
      await this.#open(options);
    }
  }

  async #open(options?: Partial<NodeOptions>): Promise<void> {
    await this.start(options);
    if (this.isOpen) return;
    const { world, phone, process } = this;
    const { ledger } = world;
    phone.openings.push(ledger.tick());
    const listener: Listener = {
      hangs: this.hangs,
      heard: (number, src, isAgain) => {
        if (this.process !== process) return;
        // Another device of the user may just have ended a block.
        if (phone.policy.blocked.length > 0) this.glance();
        this.#whileOpen(() => {
          if (this.node.seenCount >= (world.settings.maxSeen ?? Infinity)) phone.seenFullAt = ledger.tick();
        });
        checkDelivery(ledger, phone, ledger.message(number), world.phoneOf(src), isAgain);
      },
      ended: (key, reason) => this.process === process && ledger.ended(phone, key, reason),
    };
    const Form = world.settings.targets && TARGETS[phone.person];
    this.target = Form && new Form(this, listener);
    this.core = this.#setup && new CoreApp(this, this.#setup, listener);
    const agent = (this.core ?? this.target)?.wrapped ?? appOf(world.settings, this.version, listener);
    await this.call(
      this.node.run('app', agent).then((app) => this.process === process && this.#opened(app as unknown as App)),
    );
    // The user has been told, and goes on with the trust of the backup.
    if (this.node.me.restored?.isConfirmed === false) await this.call(this.node.me.confirmRestore());
    if (!world.hasList || this.list !== undefined) return;
    this.list = await this.call(runList(this.node, ledger));
    this.#follow(this.list.app.events$, (event) => /incomplete|evicted/.test(event.name) && this.#told(event, 'list'));
  }

  closeApp(): Promise<void> {
    return this.call(this.startClosingApp());
  }

  /** Lets no time pass, so the app's own code can call it. */
  startClosingApp(): Promise<void> {
    const { app } = this;
    noteCells(this, 'a close');
    this.#app = undefined;
    this.noteCalm();
    return app.close();
  }

  override async stop(): Promise<void> {
    if (this.isOn) noteCells(this, 'a close');
    this.#isClosing = true;
    this.noteCalm();
    const { outages } = this.disk;
    await super.stop().catch((error: unknown) => {
      // A write that fails after `events$` has ended fails the close.
      if (this.disk.outages === outages || (error as { code?: string }).code !== 'HEARSAY_STORE_FAILED') throw error;
      this.kill();
    });
    if (this.disk.outages > outages && this.#hasNoted('store-failed')) this.#told({ name: 'store-failed' }, 'app');
  }

  override kill(): void {
    if (!this.#isClosing) this.#noteCrash(false);
    if (this.process !== undefined) this.phone.stoppedAt = this.world.ledger.tick();
    this.#app = undefined;
    this.list = undefined;
    this.target = undefined;
    this.core = undefined;
    this.changing.clear();
    this.noteCalm();
    super.kill();
  }

  /** `poison` counts the deaths of a process, and not those of a machine. */
  protected override get mayLosePower(): boolean {
    return super.mayLosePower && this.diesAt === undefined;
  }

  protected override lost(values: readonly Uint8Array[]): void {
    const { ledger } = this.world;
    if (values.length > 0) this.phone.powerCuts.push({ tick: ledger.tick(), atMs: machine.time.nowMs });
    for (const number of values.flatMap((value) => [...numbersIn(value)])) {
      const left = (this.#writes.get(number) ?? 0) - 1;
      this.#writes.set(number, left);
      if (left === 0) checkForgotten(ledger, this.phone, ledger.message(number));
    }
  }

  crashAtWrite(): void {
    this.#noteCrash(true);
    this.#isClosing = true;
    this.kill();
  }

  /** Call it when the app, the connection or the disk may have begun or ceased to work. */
  noteCalm(): void {
    const works = this.uplink.isGood && !this.disk.isFull && machine.turnMs === 0;
    this.phone.noteCalm(machine.time.nowMs, this.isOpen && !this.#isClosing && works);
  }

  #noteCrash(isAtWrite: boolean): void {
    if (this.process === undefined) return;
    noteCells(this, 'a crash');
    // Until `node.run` has resolved, a refusal reaches only a logger.
    if (this.phone.reported(['invalid-data'], this.phone.startedAt) === 0 && this.#hasNoted('invalid-data'))
      this.#told({ name: 'invalid-data' }, 'app');
    // An app without a log saves no count of the lines in its operator.
    const delayed = [...((!this.isDurable && this.core?.delayed) || []), ...(this.core?.observed ?? [])];
    this.phone.crashes.push({
      tick: this.world.ledger.tick(),
      atMs: machine.time.nowMs,
      isAtWrite,
      isAfterFailure: this.disk.isFailing,
      delayed,
    });
  }

  #hasNoted(name: string): boolean {
    return this.#problems.shared?.of('app').some((problem) => problem.name === name) === true;
  }

  /** The user looks at the screen. */
  look(): void {
    if (!this.isOpen) return;
    const { world, phone, app } = this;
    const { ledger } = world;
    const items = this.items.map(({ data }) => ledger.message(numberOf(data.text)));
    const replies = this.replies.map(({ data, state }) => ({ message: ledger.message(numberOf(data.text)), state }));
    const entries = (this.list?.numbers() ?? []).map((number) => ledger.message(number));
    this.lookAtPolicy();
    for (const { data, address } of [...this.items, ...this.replies])
      ledger.message(numberOf(data.text)).address = address;
    const unansweredBy = (app.status.unansweredBy ?? []).flatMap((id) => world.phoneOf(id)?.person ?? []);
    phone.screen = {
      items,
      replies,
      entries,
      unansweredBy,
      status: app.status,
      listStatus: this.list?.app.status,
      lines: this.core?.saved,
    };
    // The disk has brought back the event in which an agent has saved and published such a line.
    for (const line of phone.screen.lines ?? [])
      if (line.by === phone && line.isTimed && line.tick < phone.openedAt) ledger.left(line);
    if (app.status.needsMeeting) this.#told({ name: 'needsMeeting' });
    const states = replies.map(({ message, state = '' }) => message.number + state);
    world.log(
      this.name,
      'shows',
      items.map(({ number }) => number),
      states,
      phone.screen.status,
    );
    checkScreen(ledger, phone);
    if (this.core) checkCounted(ledger, phone);
  }

  lookAtPolicy(): void {
    const { pals, me } = this.node;
    const { ledger, settings } = this.world;
    const phones = (ids: readonly string[]) => ids.flatMap((id) => this.world.phoneOf(id) ?? []);
    const hasChanged = this.phone.sees(ledger.tick(), {
      friends: phones(pals.targets()),
      family: phones(pals.targets(LABEL)),
      blocked: phones(pals.blocked()),
      own: phones(me.devices.map(({ id }) => id)),
      tell: this.#listOf(this.#config?.tell),
      hear: this.#listOf(this.#config?.hear),
      hops: this.#config?.hops ?? settings.hops ?? 2,
      ...(settings.core && {
        work: phones(pals.targets('work')),
        mutuals: phones(pals.mutuals()),
        pals: phones([...pals.targets(), ...pals.leeches()]),
        anybody: ledger.phones,
        isVolatile: !this.isDurable,
        passes: Boolean(this.#config?.pass),
        isStem: this.#config?.pass === 'stem',
        isStrict: this.version === 'strict',
      }),
    });
    if (hasChanged) this.phone.upset(machine.time.nowMs);
  }

  /** Looks at the policy from within the app, which can run before a change has been announced. */
  glance(): void {
    if (this.isOn) this.#whileOpen(() => this.lookAtPolicy());
  }

  /** Outside the core, the model takes two people for mutuals if each lists the other. */
  #listOf(whos: Whos = 'mutuals'): PolicyList {
    if (typeof whos === 'object') return whos.label as PolicyList;
    return whos === 'targets' || this.#setup === undefined ? 'friends' : whos;
  }

  #opened(app: App): void {
    this.#app = app;
    this.#follow(app.events$, (event) => this.#told(event, 'app'));
    this.noteCalm();
    (this.core ?? this.target)?.opened?.(app);
    if (this.target) this.#follow(app.received$, ({ data }) => this.received.add(numberOf((data as Data).text)));
    if (this.hasItems) this.#follow(app.items$('post'), (posts) => (this.#emitted.posts = posts));
    if (this.hasItems) this.#follow(app.replies$, (replies) => (this.#emitted.replies = replies));
    this.#follow(app.config$, (config) => {
      this.#config = config;
      const setup = this.#setup;
      if (setup?.omitsHops && !this.hasChosenHops && config.hops !== unstatedHops(config.tell, setup))
        this.world.ledger.broke('choice-holds', `${this.name} has ${config.hops} hops, which nobody has chosen`);
      this.lookAtPolicy();
    });
  }

  #follow<T>(stream: Observable<T>, take: (value: T) => void): void {
    const { process } = this;
    stream.subscribe((value) => this.process === process && this.#whileOpen(() => take(value)));
  }

  /** A node that closes has no screen. */
  #whileOpen(look: () => void): void {
    try {
      look();
    } catch (error) {
      if ((error as { code?: string }).code !== 'HEARSAY_CLOSED') throw error;
    }
  }

  #told(event: Event, app: string | undefined = event.agent): void {
    const { type = '', name = type, count = 1, reason, detail, value } = event;
    if (name === 'dial-failed') this.phone.dialled.add(this.world.phoneOf(event.peer ?? ''));
    // A poke that meets a full queue is refused or sent again, so its count must excuse no loss.
    if (ROUTINE.test(name) || value === 'queue-full') return;
    const { ledger } = this.world;
    const peer = event.peer === undefined ? undefined : this.world.phoneOf(event.peer);
    const before = type === 'dropped' ? (this.#dropped.get(reason) ?? 0) : 0;
    if (type === 'dropped') this.#dropped.set(reason, count);
    // The `count` of `poison` is that of the crashes.
    const lost = name === 'poison' ? 1 : count - before;
    const code = typeof value === 'string' ? value : reason;
    const lines = linesIn(value);
    const atMs = machine.time.nowMs;
    const report = { name, count: lost, reason, code, app, peer, detail, lines, tick: ledger.tick(), atMs };
    if (name === 'store-failed') this.phone.upset(atMs);
    this.world.log(this.name, 'is told', event);
    this.phone.reports.push(report);
    this.#judge(report, event);
  }

  #judge(report: Report, event: Event): void {
    const { name } = report;
    const { ledger } = this.world;
    if (name === 'stopped' || (name === 'failed' && !this.#isExpected(event.error)))
      ledger.broke('no-crash', `${this.name} is told ${name}: ${event.error}`);
    if (name === 'damaged' && (event.error as HearsayError).code !== 'HEARSAY_STORE_FAILED')
      ledger.broke('no-crash', `${this.name} is told ${name}: ${event.error}`);
    checkReport(ledger, this.phone, report);
    if (this.core) checkCoreReport(this, this.core, report);
  }

  #isExpected(error: unknown): boolean {
    if (this.phone.isLost || (this.#setup !== undefined && isOfApp(error))) return true;
    return isInjected(this, error) || isRefusal(error) || isBadAddress(error) || isUnreachable(error);
  }
}
