/**
 * The composition root: wires one identity, one store, the network and the agent runtime into a running node, and shuts
 * them down in order. A subclass supplies the extensions. ARCHITECTURE.md describes the layers.
 */
// The sources need these two, and the compiler leaves both imports out of the declarations.
import type {} from '../api/added-cases.ts';
import type {} from '../api/added-members.ts';
import { openControl } from '#control';
import { Buffer, nextTurn } from '#platform';
import { defer, Subject, type Observable } from 'rxjs';
import type { Agent, Trust } from '../../base/agent.ts';
import { RESERVATION_AGENT, reservationAgent } from '../../network/relay/reservation-agent.ts';
import type { Clock } from '../../base/clock.ts';
import { primitives } from '../../base/crypto/index.ts';
import { secureRandom } from '../../base/crypto/secure-random.ts';
import { SIGNALLING_AGENT, signallingAgent } from '../../network/hole-punch/signalling-agent.ts';
import { HearsayError } from '../../base/errors.ts';
import { Host } from '../../runtime/host/host.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Link, NodeMetrics } from '../../base/metrics-types.ts';
import type { Nearby, NearbyPerson } from '../../network/nearby/nearby-types.ts';
import type { PalsEvent } from '../../pals/core/types.ts';
import { COMMAND, PALS } from '../../pals/messages.ts';
import type { OpenedOutbox, CorePort, ExtensionsPart, NodeSetup } from './extensions-part.ts';
import { nodeTrust, sentName } from './node-trust.ts';
import { writeName } from '../../pals/user-name.ts';
import { PalsAgent } from '../../pals/pals-agent.ts';
import { PalsApi, type PeopleLookup } from '../../pals/pals-api.ts';
import type { NodeEvent, NodeEvents } from '../../network/peers/node-events.ts';
import { NetworkLayer } from '../../network/peers/network-layer.ts';
import { seededRandom, type Random } from '../../base/random.ts';
import { markApp } from '../../store/app-markers.ts';
import type { Store } from '../../store/store.ts';
import type { JoinOptions, Topic } from '../topics/topic-types.ts';
import { TopicRegistry } from '../topics/topic-registry.ts';
import { formatAddress } from '../../transport/address/address.ts';
import { signAs } from '../../base/agent-ed25519-signatures.ts';
import type { Identity } from '../../transport/identity.ts';
import { postponeTurnEnd } from '../../base/util/turn-end.ts';
import { AppEvents } from '../handles/app-events.ts';
import { RunningApp } from '../handles/running-app.ts';
import type { Answer, ControlServer } from '../control/control-types.ts';
import { copyPlain } from '../../marks/deep-copy.ts';
import { FriendStandings } from './friend-standings.ts';
import type { GossipNodeOptions } from '../api/option-types.ts';
import type { SavedInvite } from '../../pals/invite-table.ts';
import type { Invites } from '../../pals/invites.ts';
import { createInvites } from './invites-wiring.ts';
import { createNearby } from './nearby-wiring.ts';
import { metricsOf } from './metrics-of.ts';
import { expectPersonName, type CheckedOptions } from '../options/check-options.ts';
import { withOffline, type NodeReach } from '../handles/offline-delivery-status.ts';
import { seenHandle, type SeenHandle } from '../handles/seen-handle.ts';
import type { InjectedDependencies } from './injected-dependencies.ts';
import { ShutdownDrain } from './shutdown-drain.ts';
import { FriendCoverage } from '../status/friend-coverage.ts';
import { TrustGate } from './trust-gate.ts';
import { UserApps } from './user-apps.ts';
import { WaitingInvites } from './waiting-invites.ts';
import { LinkRecords } from '../problems/link-records.ts';
import { problemsOf } from '../problems/problems-of.ts';
import type { Problems } from '../problems/problems.ts';

export abstract class NodeCore<Part extends ExtensionsPart> {
  readonly id: PeerId;
  pals!: PalsApi;
  readonly waitingInvites: WaitingInvites;
  protected readonly part: Part;
  readonly #subscribed = new Subject<NodeEvent>();
  readonly events$: Observable<NodeEvent> = this.#subscribed.asObservable();
  readonly #problems: Problems;
  #failureAtClose: HearsayError | undefined;
  readonly #given: GossipNodeOptions;
  /** The user's display name, if one was given. */
  #name: string | undefined;
  readonly #dir: string | undefined;
  readonly #options: CheckedOptions;
  readonly #clock: Clock;
  readonly #identity: Identity;
  readonly #store: Store;
  /** A non-cryptographic RNG, only for decisions that peers may predict. */
  readonly #random: Random;
  readonly #surroundings: InjectedDependencies | undefined;
  readonly #events: NodeEvents;
  readonly #apps = new Map<string, RunningApp>();
  readonly #userApps: UserApps;
  readonly #host: Host;
  readonly #networkLayer: NetworkLayer;
  readonly #drain: ShutdownDrain;
  readonly #topics: TopicRegistry;
  readonly #nearby: Nearby;
  readonly #known: PeopleLookup = {
    devicesOf: (peer) => this.part.devicesOf(peer),
    furtherDevicesOf: (person) => this.part.furtherDevicesOf(person),
    personOf: (peer) => this.part.personOf(peer),
    isOurs: (peer) => this.part.isOurs(peer),
    isOursInGroup: (peer) => this.part.isOursInGroup?.(peer) === true,
    nameOf: (peer) => this.part.nameOf(peer) ?? sentName(this.#host, peer),
    changed$: defer(() => this.part.peopleChanged$ ?? []),
    trustChanged: (block) => {
      this.#host.trustChanged();
      if (block !== undefined) this.part.trustChanged?.(block);
    },
    inOrder: (change) => this.#host.trustOrder.apply(change),
    friendDropped: (devices) => this.part.friendDropped?.(devices),
    readmit: () => this.#host.readmit(),
    subscribed: (devices) => this.#heardAgain(devices),
    isTrustLost: () => this.#gate.isShut,
    trustConfirmed: () => this.#gate.open(),
  };
  readonly #core: CorePort;
  readonly #coverage: FriendCoverage;
  readonly #trust: Trust = nodeTrust({ known: this.#known, host: () => this.#host, part: () => this.part });
  readonly #gate: TrustGate;
  #opened: OpenedOutbox = {};
  #isOpening = true;
  #invites: Invites | undefined;
  readonly #linkRecords: LinkRecords;
  #closing: Promise<void> | undefined;
  #control: Promise<ControlServer | undefined> | undefined;

  constructor(setup: NodeSetup, makePart: (core: CorePort) => Part) {
    const { given, options, clock, identity, store, events, surroundings } = setup;
    this.id = identity.id;
    this.#name = options.name;
    this.#given = given;
    this.#dir = setup.dir;
    this.#problems = problemsOf(setup);
    this.#gate = new TrustGate(setup, this.#problems, () => this.#networkLayer.redial());
    this.#options = options;
    this.#clock = clock;
    this.#identity = identity;
    this.#store = store;
    this.#events = events;
    this.#surroundings = surroundings;
    this.#random = surroundings?.random ?? seededRandom(Buffer.from(primitives().randomBytes(16)).toString('hex'));
    this.#host = this.#makeHost();
    const { transports } = given;
    this.#networkLayer = new NetworkLayer({
      identity,
      config: options,
      transports,
      clock,
      store,
      random: this.#random,
      host: this.#host,
      events: this.#events,
      makeLinks: surroundings?.makeLinks,
      opened: () => this.#nearby.topicOpened(),
      whyOffline: this.#gate.whyOffline,
    });
    const { router, sources, overlays, contacts } = this.#networkLayer;
    this.#host.connect(router, sources, overlays, contacts);
    this.#drain = new ShutdownDrain(this.#host, clock, options.limits.closeTimeoutMs, (peer) =>
      router.barrier(peer, () => undefined),
    );
    this.#core = {
      ...setup,
      host: this.#host,
      networkLayer: this.#networkLayer,
      apps: this.#apps,
      givenName: () => this.#name,
      name: () => this.name,
      takeName: (name) => this.#takeName(name),
      run: (name, agent) => this.#run(name, agent),
      waitFor: (invite) => this.waitingInvites.wait(invite),
      open: (name, open) => this.#start(name, undefined, open),
      standingChanged: () => this.#opened.outbox?.standingChanged(),
    };
    this.part = makePart(this.#core);
    this.#coverage = new FriendCoverage(this.#core, this.part);
    this.#topics = this.#makeTopics();
    this.#userApps = this.#makeUserApps();
    this.#nearby = createNearby(this, options, clock, this.#networkLayer, events, (name, agent) =>
      this.#run(name, agent),
    );
    this.waitingInvites = new WaitingInvites(store, clock, events, ({ link, group }, signal) =>
      group ? this.part.accept(link, group) : PalsApi.attempt(this.pals, link, signal),
    );
    this.waitingInvites.inviterChanged = (inviter) => this.#host.inviterChanged(inviter);
    this.#linkRecords = new LinkRecords(this.#networkLayer, options.keepers, this.waitingInvites);
    events.stream.subscribe((event) => {
      this.#linkRecords.note(event);
      if (event.type === 'neighbor-down') this.#topics.neighborDown(event.topic, event.peer, event.reason);
      if (event.type === 'alone') this.#topics.alone(event.topic, event.reason);
      this.#subscribed.next(event);
    });
  }

  get name(): string {
    return this.#name ?? this.id.slice(0, 8);
  }

  async rename(name: string): Promise<void> {
    expectPersonName(name);
    await this.#takeName(name);
  }

  async #takeName(name: string): Promise<void> {
    this.#name = name;
    writeName(this.#store, name, this.#given.name);
    this.#core.standingChanged();
    await this.part.renamed?.();
    if (this.#closing === undefined) await this.#host.poke(PALS, COMMAND, { type: 'announce' });
  }

  get addresses(): readonly string[] {
    return this.#networkLayer.addresses.map((url) => formatAddress(url, this.id));
  }

  get reach(): NodeReach {
    const apps = [...this.#apps.values()].filter(
      (app) => app.friendsStatus !== undefined && this.#host.rumors(app.name)?.outbox === undefined,
    );
    return withOffline(
      this.#networkLayer.reach,
      this.part.offlineText,
      apps.map(({ name }) => name),
    );
  }

  get peers(): readonly PeerId[] {
    return this.#networkLayer.peers;
  }

  /** Whether an invite is open that only this node can answer. */
  get isInviting(): boolean {
    const nowMs = this.#clock.now();
    const isOpen = ({ link, by, people, expiresMs }: SavedInvite): boolean =>
      link === undefined && by.length < people && expiresMs > nowMs;
    return this.#invites?.all.some(isOpen) === true;
  }

  /** The id of the user's first device. */
  readonly person = (): PeerId => this.part.personOf(this.id) ?? this.id;

  /** Whether the user's program has an app, a group or a topic open. */
  readonly hasUserApps = (): boolean => [...this.#apps.values()].some((app) => app.isOfUser || app.gossips);

  links(): readonly Link[] {
    return this.#networkLayer.links.list();
  }

  metrics(): NodeMetrics {
    const outbox = this.#opened.outbox?.metrics;
    return {
      ...metricsOf(this.#networkLayer, this.#events, this.seenCount, this.#apps.values()),
      ...(outbox && { outbox }),
    };
  }

  get nearby$(): Observable<readonly NearbyPerson[]> {
    return this.#nearby.people$;
  }

  seen(name: string): SeenHandle {
    return seenHandle(this.#store, name);
  }

  get seenCount(): number {
    return this.#store.seenCount;
  }

  /** Only a write finds out that the browser has wiped the database, and a closing node cannot refill it. */
  async refillIfWiped(): Promise<void> {
    if (this.#closing === undefined) this.#store.writeMeta('~probe', new Uint8Array(0));
    await this.#store.flush();
  }

  /** For a node whose database is gone for good: its close waits for no agent and no peer. */
  readonly stopWaiting = (): void => this.#drain.expire();

  async start(): Promise<void> {
    const started = this.#startAgents();
    // Open the control socket meanwhile, since both wait for the operating system.
    await Promise.all([started, this.#dir !== undefined && this.#takeCommands(this.#dir, started)]);
    const { portChange } = this.#networkLayer;
    // In the next turn, the caller of `createNode` has subscribed.
    if (portChange !== undefined) nextTurn(() => this.#events.emit({ type: 'port-changed', ...portChange }));
    this.#gate.started();
  }

  async #startAgents(): Promise<void> {
    await this.#networkLayer.open();
    await this.#run(RESERVATION_AGENT, reservationAgent(this.#networkLayer.reservationPort));
    await this.#run(SIGNALLING_AGENT, signallingAgent(this.#networkLayer.signallingPort));
    await this.part.startKeepers?.();
    // Start pals after the agents above, because links to pals come up from now on.
    const [{ incarnation }, { limits }, { devicesOf }] = [this.#store, this.#options, this.#known];
    const random = this.#random.fork('pals');
    const verdict: ExtensionsPart['verdict'] = (...asked) => this.part.verdict(...asked);
    const palsOptions = { incarnation, random, limits, devicesOf, verdict, name: () => this.#name };
    const pals = await this.#run('pals', new PalsAgent(palsOptions));
    const invites = createInvites(pals, this.#networkLayer, this.#identity, this.#clock, limits, () => this.#name);
    this.#invites = invites;
    this.pals = new PalsApi(pals, invites, this.#known, this.waitingInvites);
    this.#followPals(pals);
    await this.part.start(this.pals, invites);
    this.#opened = await this.part.openOutbox(this.pals, this.#trust);
    this.#isOpening = false;
    this.waitingInvites.redeemByMailbox = (...given) => this.#opened.outbox?.redeem(...given);
    this.part.peopleChanged$?.subscribe(() => this.#apps.forEach((app) => app.friendsStatus?.stream.review()));
    await this.#networkLayer.start();
    await this.#nearby.start();
    await this.waitingInvites.resume();
  }

  #followPals(pals: RunningApp): void {
    this.pals.changes$.subscribe({ next: (change) => this.#palChanged(change), error: () => undefined });
    pals.changed$.subscribe(() => this.#apps.forEach((app) => app.friendsStatus?.stream.review()));
    pals.events$.subscribe(({ name, peer }) => {
      // Apps may have acted on a change that the reload takes back. `changes$` makes them review only their pals.
      if (name === 'store-failed') this.#host.after(PALS, () => this.#host.trustChanged());
      const type = (['added', 'dropped', 'reset'] as const).find((one) => name === `pal:${one}`);
      if (peer !== undefined && type !== undefined) this.#events.emit({ type: `pal-${type}`, peer });
      if (peer === undefined || name !== 'pal:ahead') return;
      // Or the list that the user's devices share would add the peer again. The node reports a failed disk.
      this.part.friendDropped?.([peer])?.catch(() => undefined);
      this.#gate.wentBack(peer);
    });
  }

  #palChanged(change: PalsEvent): void {
    // Apps end a removed pal's subscriptions in the next turn. Postpone the end of this turn, so that their kicks leave
    // with the `bye` that tells the pal of its removal. Otherwise the pal would disconnect before the kicks arrive.
    postponeTurnEnd();
    this.#networkLayer.palChanged(change);
    this.#host.palChanged(change.peer);
    this.#coverage.palChanged(change);
    this.part.palChanged?.(change);
    if (change.type === 'meet') this.#nearby.missed();
  }

  /** The wait is bounded, since the caller may be a handler, which holds up its own app. */
  async #heardAgain(devices: readonly PeerId[]): Promise<void> {
    const { outbox } = this.#opened;
    let endSkipping: (() => void) | undefined;
    const skipped = outbox && this.#drain.atMost((done) => (endSkipping = outbox.afterSkipping(done)));
    const settled = (peer: PeerId): Promise<void> =>
      this.#drain.atMost((done) => this.#host.barrier(() => this.#networkLayer.router.barrier(peer, () => done())));
    await Promise.all([skipped, ...devices.filter((device) => this.peers.includes(device)).map(settled)]);
    endSkipping?.();
  }

  /**
   * The parts of the network layer that commands use: `hearsay up` changes which peers the node dials, and
   * `hearsay relay` reports its load.
   */
  get dialling(): Pick<NetworkLayer, 'contact' | 'discover' | 'recordOf' | 'learnRecord' | 'need' | 'relayed'> {
    return this.#networkLayer;
  }

  /** Returns the handler of the `hearsay` command's requests. It gets none before the node has started. */
  protected abstract answerRequests(dir: string): Answer;

  /** If the control socket does not open, the node keeps running, and emits `no-commands`. */
  #takeCommands(dir: string, started: Promise<void>): Promise<unknown> {
    const answer = this.answerRequests(dir);
    const afterStart: Answer = (line) => started.then(() => answer(line));
    const { name, keepers, outbox } = this.#options;
    this.#control = openControl(dir, { name, keepers, outbox }, afterStart).catch((error: HearsayError) => {
      // Report the failure one turn after the start, by when the caller has had a chance to subscribe.
      void started.then(
        () => nextTurn(() => this.#events.emit({ type: 'no-commands', error })),
        () => undefined,
      );
      return undefined;
    });
    return this.#control;
  }

  /** The public type of each kind of node says which handle an agent gets. */
  run<Handle>(name: string, agent: Agent, options?: object): Promise<Handle> {
    return this.#userApps.run(name, agent, options) as Promise<Handle>;
  }

  join(options: JoinOptions): Promise<Topic> {
    return this.#topics.join(copyPlain(options) as JoinOptions);
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    // Complete `events$` first, because a subscriber may use the node on any event. The logger still gets the rest.
    this.#events.isClosing = true;
    this.#subscribed.complete();
    this.waitingInvites.close();
    this.#host.cancelStarts();
    this.#drain.grantOvertime(this.#options.limits.closeOvertimeMs);
    const pending = this.#userApps.finish();
    if (pending !== undefined) await pending;
    const deliveries = this.#drain.finishDeliveries(this.#apps);
    if (deliveries !== undefined) await deliveries;
    const operators = this.#drain.flushOperators([...this.#apps.values()], this.#options.limits.handlerTimeoutMs);
    if (operators !== undefined) await operators;
    const trust = this.#savingTrust();
    if (trust !== undefined) await trust;
    const noCommands = this.#control?.then((control) => control?.refuse());
    const hidden = this.#nearby.close();

    // Apps refuse pokes from here on. Groups are exempt for now, so that Yjs documents can save their last changes.
    this.#drain.refuseCalls(this.#apps, deliveries !== undefined);
    const readers = this.#drain.awaitReaders(this.#apps, this.#networkLayer);
    if (readers !== undefined) await readers;
    const unsaved = this.part.finish?.();
    if (unsaved !== undefined) await this.#drain.atMost((done) => void unsaved.then(done, done));

    // Groups announce that this device goes offline, and agents drain their queues, while the links are still up.
    const goodbyes = this.part.close?.();
    const quiet = Promise.all([hidden, this.#topics.close(), this.#drain.drain(this.#apps), noCommands]);
    for (const app of this.#apps.values()) if (app.isGroup) app.refusePokes();
    await quiet.then(() => this.#drain.refuseCalls(this.#apps, false));
    const outbox = this.#opened.closing;
    if (outbox !== undefined) await this.#drain.flushOutbox(outbox, this.#apps);
    outbox?.close();

    // No more input arrives, so agents can stop. Their last changes go to disk when the store closes.
    this.#networkLayer.leave();
    const apps = [...this.#apps.values()].reverse();
    await this.#drain.endStreams(apps);
    for (const app of apps) await app.close();
    await goodbyes;
    await this.#networkLayer.close();
    await this.part.forAnybody?.close();
    await this.#store.close().finally(async () => (await this.#control)?.close());
    this.#events.close();
    const { printing } = this.#problems;
    if (printing !== undefined) await this.#drain.atMost((done) => void printing.then(done, done));
    if (this.#failureAtClose === undefined) return;
    // A later call, as that of `await using`, has nothing left to save.
    this.#closing = Promise.resolve();
    throw this.#failureAtClose;
  }

  /** A block just before the close must reach the records of the backups. */
  #savingTrust(): Promise<void> | undefined {
    const saving = this.#opened.outbox && this.part.backups?.savingTrust();
    return saving && this.#drain.atMost((done) => void saving.then(done));
  }

  async #run(name: string, agent: Agent, events?: AppEvents): Promise<RunningApp> {
    return (await this.#start(name, agent, () => this.#host.run(name, agent), events)).app;
  }

  /** Runs an agent. Outside a group, it first waits for blocks and config from other devices and a backup's records. */
  async #runTrusted(name: string, agent: Agent, events?: AppEvents, isOfUser = false): Promise<RunningApp> {
    const waits = isOfUser || agent.onRumor ? [this.part.learnsTrust, this.#opened.outbox?.recoveredTrust()] : [];
    for (const wait of waits) if (wait !== undefined) await wait;
    const start = async (): Promise<void> => {
      // Ahead of the start, which serves the watches that peers have left standing.
      Object.assign(this.#apps.get(name) ?? {}, { isOfUser });
      await this.#host.run(name, agent);
      await this.#opened.outbox?.recovered(name);
    };
    return (await this.#start(name, agent, start, events)).app;
  }

  /**
   * Registers the handle of an agent or a broadcast, and starts it.
   * @param agent `undefined` for a group's broadcast
   */
  async #start<T>(
    name: string,
    agent: Agent | undefined,
    start: () => Promise<T>,
    events?: AppEvents,
  ): Promise<{ readonly app: RunningApp; readonly started: T }> {
    if (this.#closing !== undefined)
      throw new HearsayError('HEARSAY_CLOSED', { field: 'node', message: 'The node is closed.' });
    if (this.#apps.has(name))
      throw new HearsayError('HEARSAY_ALREADY_RUNNING', {
        field: 'name',
        message: `An agent named \`${name}\` is already running.`,
        value: name,
      });
    const app = new RunningApp(
      name,
      {
        our: this.id,
        host: this.#host,
        store: this.#store,
        problems: this.#problems,
        links: this.#linkRecords,
        people: () => this.pals.people(),
        isolationOf: (topic) => this.#networkLayer.overlays.isolationOf(topic),
        settled: () => this.#drain.atMost((done) => this.#host.afterOwn(name, done)),
      },
      () => this.#apps.delete(name),
      agent,
      events ?? new AppEvents(),
    );
    const parts = { limits: this.#options.limits, clock: this.#clock, trust: this.#trust, store: this.#store };
    if (agent !== undefined) app.guardReceived(agent, parts);
    this.#apps.set(name, app);
    if (events !== undefined) events.noteProblem = (event) => this.#problems.note(name, event);
    this.#core.logApp?.(app);
    try {
      const starting = start();
      const reporting = app.reportLastRun();
      if (reporting !== undefined) await Promise.all([starting, reporting]);
      const started = await starting;
      if (events === undefined) nextTurn(() => app.events.started());
      return { app, started };
    } catch (error) {
      await app.close();
      throw error;
    }
  }

  #makeHost(): Host {
    const trust = this.#trust;
    return new Host({
      our: this.id,
      clock: this.#clock,
      store: this.#store,
      limits: this.#options.limits,
      networkId: this.#options.network,
      random: this.#surroundings?.random.fork('host') ?? secureRandom,
      sign: (agent, message) => signAs(this.#identity, agent, message),
      lost: (peer, count) => this.#events.count({ type: 'dropped', peer, reason: 'owed-too-long' }, count),
      isAdmin: (peer) => peer === this.id || (this.#options.admins.has(peer) && !trust.isBlocked(peer)),
      pals: () => this.#networkLayer,
      trust,
      outbox: () => this.#opened.outbox,
      isOpening: () => this.#isOpening,
      friends: new FriendStandings({
        our: this.id,
        trust,
        network: () => this.#networkLayer,
        inviters: () => this.waitingInvites.inviters,
        recordOf: (peer) => PalsApi.recordOf(this.pals, peer),
        devicesOf: (peer) => this.part.devicesOf(peer),
        furtherDevicesOf: (person) => this.part.furtherDevicesOf(person),
        labelled: (label) => this.pals.targets(label),
      }),
      report: (agent, report) => {
        if (report.type === 'chosen') this.part.trustChanged?.(agent);
        const { event, only } = report.type === 'event' ? report : {};
        // No user has the handle of the pals agent.
        if (agent === PALS && event?.name === 'evicted') this.#problems.note(undefined, event);
        const hasEnded = agent !== PALS && (only === 'problems' || this.#apps.get(agent)?.hasEnded !== false);
        if (hasEnded && event?.name === 'store-failed') return this.#failedLate(agent, event.error as HearsayError);
        this.#apps.get(agent)?.report(report);
      },
      app: (agent) => this.#apps.get(agent),
      stopped: (agent, error) => {
        // Closing the handle frees the name, so that the agent can be run again.
        this.#apps.get(agent)?.endStreams();
        void this.#apps.get(agent)?.close();
        this.#events.emit({ type: 'stopped', agent, error });
      },
    });
  }

  /** A write has failed after the end of its app's `events$`. */
  #failedLate(agent: string, error: HearsayError): void {
    if (this.#events.isClosing) this.#failureAtClose ??= error;
    this.#events.emit({ type: 'store-failed', agent, error });
  }

  #makeUserApps(): UserApps {
    return new UserApps({
      our: this.id,
      identity: this.#identity,
      host: this.#host,
      clock: this.#clock,
      limits: this.#options.limits,
      random: this.#random,
      secureRandom: this.#surroundings?.random ?? secureRandom,
      run: (...given) => this.#runTrusted(...given),
      groups: this.part,
      coverage: this.#coverage,
      connectivity: this.#networkLayer.connectivity,
      mark: (name) => this.#closing === undefined && markApp(this.#store, name),
      personOf: (device) => this.part.personOf(device) ?? device,
      nameOf: (device) => sentName(this.#host, device),
      barrier: (peer, done) => this.#networkLayer.router.barrier(peer, done),
    });
  }

  #makeTopics(): TopicRegistry {
    return new TopicRegistry({
      schemes: this.#options.schemes,
      limits: this.#options.limits,
      after: (delayMs, run) => this.#clock.after(delayMs, run),
      settled: (name) => this.#drain.atMost((done) => this.#host.after(name, done)),
      flush: (name) => this.#drain.flush(name),
      poke: (name, mark, data) => this.#host.poke(name, mark, data),
      run: (name, agent) => this.#runTrusted(name, agent),
      listeners: (name) => this.#host.listeners(name)?.peers ?? [],
      isDeafTo: (name, peer) =>
        this.peers.includes(peer) &&
        ![...(this.#host.rumors(name)?.progress.senders.keys() ?? [])].some(({ id }) => id === peer),
      listen: (name, port) => this.#host.listeners(name)?.subscribe(port),
      contact: (addresses) => this.#networkLayer.contact(addresses),
      linkEnd: (peer) => (this.peers.includes(peer) ? undefined : this.#linkRecords.endOf(peer)),
    });
  }
}
