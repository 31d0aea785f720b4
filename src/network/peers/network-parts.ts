/**
 * Creates the parts of the network layer, and wires them together. It holds no state of its own.
 *
 * The parts need each other in cycles. So each is created after those that it takes as values, and reaches a later one
 * through a closure, which no constructor may call. Nothing dials or listens before `NetworkLayer.open`. I/O adapter.
 */
import { seesNetworkChanges } from '#platform';
import { wsTransport } from '#ws';
import { RESERVATION_AGENT, RESERVE_WIRE, type ReservationRequest } from '../relay/reservation-agent.ts';
import type { RelayServer } from '../relay/relay-server.ts';
import { withRelayClient } from '../relay/relay-client.ts';
import { PresenceClient } from '../relay/presence/presence-client.ts';
import { timersOf } from '../../base/clock.ts';
import { SIGNALLING_AGENT, SIGNAL_WIRE, type SignallingMessage } from '../hole-punch/signalling-agent.ts';
import { HolePuncher } from '../hole-punch/hole-puncher.ts';
import { stunServers } from '../hole-punch/stun-servers.ts';
import type { PeerId } from '../../base/ids.ts';
import { formatAddress, parseAddress } from '../../transport/address/address.ts';
import type { Identity } from '../../transport/identity.ts';
import { TWIN } from '../../transport/link-core/twin-detector.ts';
import { Links, type AnyLinks } from '../../transport/links/links.ts';
import type { LinkEvents, LinksOptions } from '../../transport/links/options.ts';
import { rtcTransport } from '../../transport/rtc/rtc-transport.ts';
import type { Transport } from '../../transport/transport.ts';
import { AddressManager } from './addresses/address-manager.ts';
import { BootstrapFailures } from './addresses/bootstrap-failures.ts';
import { BootstrapNodes } from './addresses/bootstrap-nodes.ts';
import { BrokerAddresses } from './addresses/broker-addresses.ts';
import { DirectAddresses } from './addresses/direct-addresses.ts';
import { MemberContacts } from './addresses/member-contacts.ts';
import type { NetworkLayerOptions } from './network-layer-options.ts';
import { comesFrom, isOverInternet } from './links/link-origin.ts';
import { UntrustedAddressGuard } from './links/untrusted-address-guard.ts';
import { ConnectionDriver } from './links/connection-driver.ts';
import { LinkChangeSource } from './overlays/link-change-source.ts';
import { Overlays } from './overlays/overlays.ts';
import { Connectivity } from './connectivity.ts';
import { ConnectionManager } from './connections/connection-manager.ts';
import { BulkTransfers } from './wire/bulk-transfers.ts';
import type { RequestHandler } from './wire/fair-requests.ts';
import type { MessageRouter } from './wire/message-router.ts';
import { ReleaseCheck } from './wire/release-check.ts';
import { disconnectMisbehaving, makeRouter } from './wire/router-wiring.ts';
import { TopicNames } from './wire/topic-names.ts';

/** The state that `NetworkLayer` owns, and its handlers. */
export interface NetworkPartsPort {
  readonly fairTopics: ReadonlyMap<string, RequestHandler>;
  readonly discovers: () => boolean;
  readonly relayServer: () => RelayServer | undefined;
  readonly addressesOf: (peer: PeerId) => readonly string[];
  readonly linkEvents: (parts: NetworkParts) => LinkEvents;
}

/** What the network layer knows of the node's groups. */
export interface GroupsView {
  /** Whether an open group has both devices as members. */
  haveBoth(one: PeerId, other: PeerId): boolean;
  /** Whether the peer invited this device to an open group, or used its invite. One user chose the other. */
  isInvitePartner(peer: PeerId): boolean;
}

export class NetworkParts {
  groups: GroupsView = { haveBoth: () => false, isInvitePartner: () => false };
  readonly linkChanges: LinkChangeSource = new LinkChangeSource(() => this.links.peers());
  readonly bootstrap: BootstrapNodes;
  readonly guard: UntrustedAddressGuard;
  readonly brokerAddresses: BrokerAddresses;
  readonly bootstrapFailures: BootstrapFailures;
  readonly addresses: AddressManager;
  readonly directAddresses: DirectAddresses;
  /** Hole-punches. Undefined if the user chose no transport that can, perhaps to hide the address. */
  readonly meet: Transport['meet'];
  readonly connections: ConnectionManager;
  readonly transports: readonly Transport[];
  readonly presence: PresenceClient;
  readonly links: AnyLinks;
  readonly releaseCheck: ReleaseCheck;
  readonly bulkTransfers: BulkTransfers;
  readonly router: MessageRouter;
  readonly holePuncher: HolePuncher;
  /** Performs the effects of the connection manager. */
  readonly driver: ConnectionDriver;
  readonly overlays: Overlays;
  readonly contacts: MemberContacts;
  readonly connectivity: Connectivity;
  readonly #names: TopicNames;
  readonly #options: NetworkLayerOptions;
  readonly #port: NetworkPartsPort;

  /** @throws HearsayError `HEARSAY_BAD_CONFIG` */
  constructor(options: NetworkLayerOptions, port: NetworkPartsPort) {
    const { identity, config, store, clock, random, host } = options;
    const { limits } = config;
    this.#options = options;
    this.#port = port;
    this.connectivity = new Connectivity(this, clock);
    const brokers = options.transports?.flatMap((transport) => transport.brokers ?? []) ?? [];
    const bootstrap = new BootstrapNodes(store, (host) => this.guard.trust(host));
    this.bootstrap = bootstrap;
    this.guard = new UntrustedAddressGuard({
      clock,
      maxDialsPerHost: limits.maxDialsPerHost,
      get appRelays() {
        return [...bootstrap.urls, ...brokers];
      },
      get discover() {
        return port.discovers();
      },
      isPal: (peer) => this.isChosen(peer),
      hasWorked: (peer, address) => this.addresses.hasWorked(peer, address),
    });
    this.brokerAddresses = new BrokerAddresses(brokers);
    this.bootstrapFailures = new BootstrapFailures(config.bootstrap, bootstrap, (at) => this.driver.redial(at));
    this.guard.named([...config.listen, ...config.announce, ...brokers]);
    for (const address of config.bootstrap) bootstrap.add(address);
    this.addresses = new AddressManager({
      identity,
      store,
      clock,
      maxRecords: limits.maxAddressRecords,
      maxTopicRecords: limits.maxTopicRecords,
      isPal: (peer) => this.isChosen(peer),
      allows: (address) => this.guard.allows(address),
      comesFrom: (peer, address) => comesFrom(this.links, peer, address),
      isNear: (peer) => this.isNear(peer),
      isAtAppRelay: (address) => this.guard.isAtAppRelay(address),
      send: (peer, record) => this.router.record(peer, record),
      renewed: (record) => this.#recordChanged(record),
    });
    this.directAddresses = new DirectAddresses(config, () => {
      this.#announce();
      this.driver.dispatch({ type: 'Moved' });
    });
    const transports = options.transports ?? [wsTransport(), rtcTransport()];
    for (const transport of transports) transport.announced?.(config.announce);
    this.meet = transports.find(({ meet }) => meet !== undefined)?.meet;
    const outboxUrls = config.outbox ? config.keepers.map((address) => parseAddress(address).url) : [];
    this.connections = new ConnectionManager(
      {
        self: identity.id,
        limits,
        canMeet: config.direct && this.meet !== undefined,
        areMembers: (one, other) => this.groups.haveBoth(one, other),
        isInvitePartner: (peer) => this.groups.isInvitePartner(peer),
        isUsed: (peer) => this.overlays.uses(peer) || this.router.serves(peer),
        // Introductions tell friends no other address than the one at a keeper.
        isUseful: (address) => outboxUrls.includes(parseAddress(address).url) || !this.directAddresses.covers(address),
      },
      random.fork('people'),
    );
    this.transports = transports;
    this.presence = new PresenceClient(timersOf(clock), (url) => this.bootstrapFailures.isWorking(url));
    this.links = this.linksAs(identity, port.linkEvents(this));
    this.releaseCheck = new ReleaseCheck(this.links, options, (peer, bytes) => this.router.received(peer, bytes));
    this.bulkTransfers = new BulkTransfers(this.links);
    this.#names = new TopicNames(identity.id, () => [...port.fairTopics.keys(), ...host.topics]);
    this.router = makeRouter(options, {
      links: this.links,
      names: this.#names,
      addresses: this.addresses,
      connections: this.connections,
      fairTopics: port.fairTopics,
      dispatch: (input) => this.driver.dispatch(input),
      overlays: () => this.overlays,
      relayServer: port.relayServer,
    });
    this.holePuncher = this.#makeHolePuncher();
    this.driver = this.#makeDriver();
    this.overlays = this.#makeOverlays();
    this.contacts = new MemberContacts(this, port.discovers);
  }

  /** Whether our user added that peer. */
  isPal(peer: PeerId): boolean {
    return this.connections.get(peer)?.isPal === true;
  }

  /** Whether an open group has that peer and this device. */
  isMember(peer: PeerId): boolean {
    return this.groups.haveBoth(this.#options.identity.id, peer);
  }

  /** A pal, or the other end of a group's invite. The two trust each other with addresses. */
  isChosen(peer: PeerId): boolean {
    return this.isPal(peer) || this.groups.isInvitePartner(peer);
  }

  /** Whether our user added that peer, or it added our user. */
  isNear(peer: PeerId): boolean {
    return this.isPal(peer) || this.connections.get(peer)?.hasAddedUs === true;
  }

  /** Makes links for an identity. Only those of the node's own take part in anything else. The caller closes them. */
  linksAs(identity: Identity, events: LinkEvents): AnyLinks {
    const { config, clock, makeLinks = (options: LinksOptions): AnyLinks => new Links(options) } = this.#options;
    const { network, networkKey, otherNetworkKeys, limits } = config;
    const transports = this.transports.map((transport) => withRelayClient(transport, clock));
    // Sharing the queries' connection would tell the relay that two identities are one node.
    const isOwn = identity === this.#options.identity;
    return makeLinks({
      identity,
      networkId: network,
      ...(networkKey !== undefined && { networkKey, otherNetworkKeys }),
      transports: isOwn ? transports.map((transport) => this.presence.wrap(transport)) : transports,
      limits,
      now: () => clock.now(),
      timers: timersOf(clock),
      addressesOf: this.#port.addressesOf,
      vet: (peer, address) => this.guard.vet(peer, parseAddress(address).url),
      needOf: (peer) => this.connections.needOf(peer),
      whyOffline: this.#options.whyOffline,
      probesOnSend: !seesNetworkChanges,
      onVisitor: (visitor) => {
        const server = this.#port.relayServer();
        if (server === undefined) visitor.refuse();
        else server.visited(visitor);
      },
      twins: {
        isPal: (peer) => isOwn && this.isPal(peer),
        report: (peer) => this.#options.events.count({ type: 'misbehaved', peer, reason: TWIN }),
      },
      events,
    });
  }

  #makeOverlays(): Overlays {
    const { identity, config, clock, random, events, opened } = this.#options;
    const port = this.#port;
    return new Overlays({
      self: identity.id,
      clock,
      random: random.fork('overlays'),
      limits: config.limits,
      network: config.network,
      get discover() {
        return port.discovers();
      },
      overlay: config.overlay,
      addresses: this.addresses,
      links: this.links,
      hosts: () => this.connections.named,
      bootstrap: this.bootstrap,
      standingAt: (peer) => this.connections.standingAt(peer),
      mayBeFirewalledFor: (peer) =>
        this.directAddresses.hasOnlyUnprovenIpv6(this.addresses.own) && isOverInternet(this.links, peer),
      released: (peer) => this.driver.dispatch({ type: 'Unused', peer }),
      opened: opened ?? ((): void => undefined),
      reviewed: this.connectivity.changed,
      names: this.#names,
      events,
      isTarget: (peer) => this.isPal(peer),
      isMember: (peer) => this.isMember(peer),
      misbehaved: (peer, reason) => disconnectMisbehaving(events, this.links, peer, reason),
    });
  }

  #makeHolePuncher(): HolePuncher {
    const { config, host } = this.#options;
    const meet = config.direct ? this.meet : undefined;
    return new HolePuncher({
      meet: (meeting) => meet?.(meeting) ?? Promise.reject(new Error('Nobody meets us.')),
      // An offer comes only from a mutual pal, but this node may not know yet that the peer added it.
      admits: (peer) => meet !== undefined && this.isChosen(peer) && this.links.isUp(peer),
      stun: () => [
        ...config.stun,
        ...stunServers([...this.connections.all].flatMap(({ link }) => link?.address ?? [])),
      ],
      signal: (message: SignallingMessage) =>
        host.deliver(SIGNALLING_AGENT, SIGNAL_WIRE, 'word', message, () => undefined),
      opened: (peer, connection, begins) => this.links.add(peer, connection, begins),
    });
  }

  #makeDriver(): ConnectionDriver {
    const { clock, identity, host, events } = this.#options;
    return new ConnectionDriver({
      manager: this.connections,
      clock,
      identity,
      links: this.links,
      found: (peer, address) => {
        this.bootstrap.dialled(address);
        events.emit({ type: 'bootstrapped', peer, address });
        this.overlays.hostUp(peer);
      },
      changed: this.connectivity.changed,
      find: (at, sought) => this.router.find(at, sought),
      requestReservation: (peer, call) => {
        const request: ReservationRequest = { peer, call };
        host.deliver(RESERVATION_AGENT, RESERVE_WIRE, 'wish', request, () => undefined);
      },
      relayAddressesChanged: () => {
        this.guard.forgetDialsAtAppRelays();
        this.#announce();
      },
      holePunch: (peer) => this.holePuncher.offer(peer),
    });
  }

  ownAddresses(): readonly string[] {
    return [...this.directAddresses.direct, ...this.connections.relayAddresses, ...this.brokerAddresses.all];
  }

  #recordChanged(record: Uint8Array): void {
    this.overlays.recordChanged(record);
    this.contacts.recordChanged();
  }

  #announce(): void {
    const { identity, events } = this.#options;
    this.addresses.announce(this.ownAddresses());
    events.emit({ type: 'addresses', addresses: this.addresses.own.map((url) => formatAddress(url, identity.id)) });
  }
}
