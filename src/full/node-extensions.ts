/** Wires groups, keepers, `node.me`, the outbox, stores and classes into a node. */
import { folderId } from '#control';
import { concat, filter, merge, mergeMap, type Observable } from 'rxjs';
import type { AgentEvent, Trust } from '../base/agent.ts';
import type { PeerId } from '../base/ids.ts';
import { traitsOf } from '../base/traits.ts';
import type { Registers } from '../base/trust-settings-crdt.ts';
import { lazily } from '../base/util/lazy-import.ts';
import { APP_TRUST, DEVICES, ME, YOUR_DEVICES } from '../extensions/devices/device-linking-agent.ts';
import { MeHandle } from '../extensions/devices/me-handle.ts';
import { NESTED_OPTIONS } from '../extensions/groups/api/group-options.ts';
import { KeeperRegistry } from '../extensions/groups/keepers/client/keeper-registry.ts';
import { MemberHostedStores } from '../extensions/keepers/server/member-hosted-stores.ts';
import { KEEPER, MEMBERS } from '../extensions/keepers/wire.ts';
import { newSecret } from '../extensions/groups/keys/keyring.ts';
import { moveV1Groups } from '../extensions/groups/lifecycle/from-v1/find-v1-groups.ts';
import { GroupManager, type GroupManagerPort, type WaitingJoin } from '../extensions/groups/group-manager.ts';
import type { StandingPoke } from '../extensions/outbox/outbox-port.ts';
import type { Outbox } from '../extensions/outbox/outbox.ts';
import type { LayeredWrappedObject } from '../extensions/replicas/layer/layered-object.ts';
import { expectStatedHops } from '../extensions/replicas/object/stated-hops.ts';
import type { AppStart, OpenedOutbox, CorePort, ExtensionsPart } from '../node/root/extensions-part.ts';
import type { PalsEvent } from '../pals/core/types.ts';
import type { SavedInvite, Verdict } from '../pals/invite-table.ts';
import type { Invites } from '../pals/invites.ts';
import { PALS } from '../pals/messages.ts';
import type { BlockChange, PalsApi } from '../pals/pals-api.ts';
import { topicOf } from '../runtime/host/broadcast-registry.ts';
import { dataIn } from '../marks/payload-cbor-codec.ts';
import { eraseAgent } from '../store/agent-state-deletion.ts';
import type { App } from '../node/api/app-types.ts';
import type { GossipApp } from './app-types.ts';
import type { FullOptions } from './check-node-options.ts';
import { LayeredApp } from './layered-app.ts';
import { followMembers, joinThrough, linkToInviter } from './group-contacts.ts';
import { runKeepers } from './keeper-wiring.ts';
import type { KeeperHosting, RunningKeeper } from './open-keeper-chunk.ts';
import { openOutbox } from './outbox-wiring.ts';

const loadInGroup = /* @__PURE__ */ lazily(() => import('../extensions/in-group/run-in-group.ts'));

export class NodeExtensions implements ExtensionsPart {
  readonly core: CorePort<FullOptions>;
  /** Set by `start`, as is `me`. */
  manager: GroupManager | undefined;
  me: MeHandle | undefined;
  forAnybody: RunningKeeper | undefined;
  outbox: Outbox | undefined;
  /** Each saves the pending changes of an app with `state` or `inPlace`. */
  readonly #finishers = new Set<() => Promise<void>>();
  readonly #hosting: KeeperHosting | undefined;
  readonly #keepers: KeeperRegistry;
  readonly #memberStores: MemberHostedStores;
  /** Each frame asks who the user is. The answer lasts until the agent that knows it saves anything, or restarts. */
  #user: { readonly stamp: object; readonly person: PeerId | undefined } | undefined;

  constructor(core: CorePort<FullOptions>, hosting?: KeeperHosting) {
    const { identity, options, host, networkLayer, events } = core;
    this.core = core;
    this.#hosting = hosting;
    this.#keepers = new KeeperRegistry(
      identity.id,
      networkLayer.router,
      topicOf(options.network, KEEPER),
      networkLayer,
    );
    this.#memberStores = new MemberHostedStores(
      identity.id,
      host,
      networkLayer.router,
      topicOf(options.network, MEMBERS),
      (error) => events.emit({ type: 'damaged', error }),
    );
  }

  async startKeepers(): Promise<void> {
    const devicesOf = (peer: PeerId): readonly PeerId[] => this.devicesOf(peer);
    this.forAnybody = await runKeepers(this.core, this.#keepers, this.#memberStores, devicesOf, this.#hosting);
  }

  async start(pals: PalsApi, invites: Invites): Promise<void> {
    const { options, store, identity, dir, clock, host, networkLayer, events, takeName, givenName } = this.core;
    await moveV1Groups(store);
    const port = this.#portOf(pals, invites);
    this.manager = new GroupManager(port);
    await this.manager.start(dir === undefined ? undefined : await folderId(dir));
    followMembers(networkLayer, this.manager, invites);
    const { background } = this.manager.running;
    networkLayer.overlays.onDeclined = (isTopic) => background.asked((name) => isTopic(topicOf(options.network, name)));
    this.me = new MeHandle(port, {
      registry: this.manager.registry,
      running: this.manager.running,
      peers: networkLayer.router,
      topic: topicOf(options.network, ME),
      rename: takeName,
      listsChanged: this.core.standingChanged,
      linked: () => networkLayer.peers,
      events$: events.stream,
      emit: (event) => events.emit(event),
      device: () => ({
        store,
        identity,
        dir,
        limits: options.limits,
        network: options.network,
        peers: networkLayer,
        nowMs: clock.now(),
      }),
      givenName,
      trustChanged: () => host.trustChanged(),
      suspendApps: () => host.suspend([...this.core.apps.values()].flatMap((app) => (app.isOfUser ? app.name : []))),
      hold: (app, read) => host.hold(app, read),
      appsSettled: () => new Promise((resolve) => host.barrier(resolve)),
      palsSettled: () => new Promise((resolve) => host.after(PALS, resolve)),
    });
    await this.me.start();
    const { manager } = this;
    networkLayer.records.isInsider = (reader, peer) => this.isOurs(reader) || manager.areInOneGroup(reader, peer);
    this.peopleChanged$.subscribe(() => networkLayer.records.review());
  }

  #portOf(pals: PalsApi, invites: Invites): GroupManagerPort {
    const { core } = this;
    const { options, store, identity, dir, clock, host, networkLayer, events, apps, run } = core;
    return {
      our: identity.id,
      get name() {
        return core.name();
      },
      clock,
      pals,
      invites,
      limits: options.limits,
      newSecret: core.surroundings?.newSecret ?? newSecret,
      keepers: this.#keepers,
      files: {
        dir,
        bulkTransfers: networkLayer.bulkTransfers,
        groupNames: () => [...(this.manager?.registry.groups.keys() ?? [])],
      },
      memberStores: this.#memberStores,
      connect: (addresses, peer) => networkLayer.connect(addresses, peer),
      waitFor: core.waitFor,
      keeperAddresses: options.keepers,
      reach: (address) => networkLayer.bootstrapFailures.reach(address),
      linksAs: (other, handlers) => networkLayer.linksAs(other, handlers),
      addresses: () => networkLayer.addresses,
      addressesChanged$: events.stream.pipe(filter(({ type }) => type === 'addresses')),
      joinThrough: (name, id, addresses) =>
        joinThrough(networkLayer, events.stream, topicOf(options.network, name), { id, addresses }),
      nameIfUnnamed: async (name) => void (core.givenName() === undefined && (await core.takeName(name))),
      run,
      sign: identity.sign.bind(identity),
      open: async (name, load) => {
        const { app, started } = await core.open(name, () => host.openBroadcast(name, load));
        linkToInviter(networkLayer, events.stream, options.network, this.manager!.registry.groups, app);
        return started;
      },
      erase: (name) => eraseAgent(store, name),
      read: async (name, key) => {
        const [bytes] = await store.readValues(name, [key]);
        return bytes && dataIn(bytes);
      },
      close: (name) => apps.get(name)?.close() ?? Promise.resolve(),
    };
  }

  get learnsTrust(): Promise<void> | undefined {
    return this.me?.learnsTrust;
  }

  get peopleChanged$(): Observable<unknown> {
    const running = this.manager?.running;
    const groups$ = concat(running?.handles ?? [], running?.opened$ ?? []);
    // A group that closes takes its names along.
    const inGroups$ = groups$.pipe(mergeMap(({ people$ }) => concat(people$, ['closed'])));
    return merge(this.core.apps.get(ME)?.changed$ ?? [], inGroups$);
  }

  get offlineText(): string | undefined {
    return this.manager?.offlineText;
  }

  devicesOf(peer: PeerId): readonly PeerId[] {
    return this.me?.devicesOf(peer) ?? [peer];
  }

  furtherDevicesOf(person: PeerId): readonly PeerId[] {
    return this.me?.furtherDevicesOf(person) ?? [];
  }

  isOurs(peer: PeerId): boolean {
    return this.me?.isOurs(peer) === true;
  }

  isOursInGroup(peer: PeerId): boolean {
    return this.manager?.isOurs(peer) === true;
  }

  nameOf(peer: PeerId): string | undefined {
    return this.manager?.nameOf(peer);
  }

  get backups(): ExtensionsPart['backups'] {
    return this.me?.laterRecords;
  }

  get gestures(): ExtensionsPart['gestures'] {
    return this.me?.gestures;
  }

  successorsOf(peer: PeerId): readonly PeerId[] | undefined {
    return this.me?.successorsOf(peer);
  }

  isRemoved(peer: PeerId): boolean {
    return this.me?.isRemoved(peer) === true;
  }

  revoked(): readonly PeerId[] {
    return this.me?.revoked() ?? [];
  }

  get isUnconfirmed(): boolean {
    return this.me?.isUnconfirmed === true;
  }

  get isCutOff(): boolean {
    return this.me?.isCutOff === true;
  }

  personOf(peer: PeerId): PeerId | undefined {
    const stamp = peer === this.core.identity.id ? this.core.host.agent(ME)?.runner.savedStamp : undefined;
    if (stamp === undefined || this.me === undefined) return this.me?.personOf(peer);
    if (this.#user?.stamp !== stamp) this.#user = { stamp, person: this.me.personOf(peer) };
    return this.#user.person;
  }

  choicesOf(agent: string): Registers | undefined {
    return this.core.host.peek(ME, APP_TRUST + agent) as Registers | undefined;
  }

  warnings(): readonly AgentEvent[] {
    return this.me?.warnings ?? [];
  }

  verdict(invite: SavedInvite, device: PeerId, siblings?: string): Promise<Verdict> {
    return this.manager!.verdict(invite, device, siblings);
  }

  async openOutbox(pals: PalsApi, trust: Trust): Promise<OpenedOutbox> {
    const opened = await openOutbox(this.core, this, pals, trust);
    this.outbox = opened.outbox;
    return opened;
  }

  runApp({ name, agent, options, events, amongFriends, secureRandom, ...ofNode }: AppStart): Promise<App> {
    const port = { ...ofNode, host: this.core.host };
    const inGroup = async (group: unknown): Promise<App> =>
      (await loadInGroup()).runInGroup(port, name, agent, events, group);
    const outsideGroups = agent.onRumor === undefined ? () => this.#runPlain(name, amongFriends) : amongFriends;
    const isInGroup = options !== undefined && 'in' in options;
    if (!isInGroup) expectStatedHops(agent);
    const start = isInGroup ? () => inGroup(options.in) : outsideGroups;
    const layered = (traitsOf(agent).wrapped as LayeredWrappedObject | undefined)?.layered;
    if (layered === undefined) return start();
    const layeredPort = { ...port, our: port.identity.id, random: secureRandom, finishers: this.#finishers, events };
    return new LayeredApp(layered, layeredPort).run(name, start as () => Promise<GossipApp>);
  }

  /** No wrapper tells an agent without gossip why a restored device keeps it offline. */
  async #runPlain(name: string, start: () => Promise<App>): Promise<App> {
    const app = await start();
    if (this.isUnconfirmed)
      for (const event of this.warnings()) if (event.name === 'unrecovered') this.core.host.agent(name)?.report(event);
    return app;
  }

  accept(link: string, { options, wasHere }: WaitingJoin): Promise<unknown> {
    return this.manager!.accept(link, currentOptionsOf(options), wasHere);
  }

  standingPokes(): readonly StandingPoke[] {
    return [
      { agent: ME, mark: DEVICES, payloads: this.me?.deviceLists() },
      { agent: ME, mark: YOUR_DEVICES, payloads: this.me?.notices() },
    ];
  }

  renamed(): Promise<void> {
    return this.manager!.running.renamed();
  }

  palChanged(change: PalsEvent): void {
    this.#keepers.palChanged(change);
    const by = change.type === 'meet' ? this.me?.successorsOf(change.peer) : undefined;
    if (by !== undefined) this.core.events.emit({ type: 'pal-obsolete', peer: change.peer, by });
  }

  trustChanged(what: BlockChange | string): void {
    this.me?.trustChanged(what);
  }

  friendDropped(devices: readonly PeerId[]): Promise<void> | undefined {
    return this.me?.friendDropped(devices);
  }

  finishApps(): Promise<unknown> | undefined {
    return this.#finishers.size === 0 ? undefined : Promise.all([...this.#finishers].map((finish) => finish()));
  }

  finish(): Promise<unknown> | undefined {
    return this.manager?.running.finish();
  }

  close(): Promise<unknown> {
    return Promise.all([this.manager?.running.close(), this.me?.close()]);
  }
}

/** Up to 0.12, a join that waits was saved with the former names of `retention` and `files.quota`, and unknown ones. */
function currentOptionsOf(saved: WaitingJoin['options']): WaitingJoin['options'] {
  type Fields = Readonly<Record<string, unknown>>;
  const { keep, retention = keep, files, ...rest } = saved as Readonly<Record<string, Fields | undefined>>;
  const known = (given: Fields, names: readonly string[]): Fields =>
    Object.fromEntries(names.flatMap((name) => (given[name] === undefined ? [] : [[name, given[name]]])));
  return {
    ...rest,
    ...(retention && { retention: known(retention, NESTED_OPTIONS.retention) }),
    files: known({ quota: files?.['keep'], ...files }, NESTED_OPTIONS.files),
  };
}
