/**
 * Announces and discovers DNS-SD services over multicast DNS (RFC 6762, RFC 6763), with the optional package
 * `multicast-dns`. I/O adapter.
 */
import type multicastDns from 'multicast-dns';
import { HearsayError } from '../../base/errors.ts';
import { isOnLink } from '../../base/platform/network-interfaces.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import { SERVICE, type Service } from './dns-sd-record.ts';

/** The TTL of announced records, in seconds. */
const TTL_S = 120;

export interface MdnsListener {
  /** A host sent a query for hearsay's service type. */
  onQuery(): void;
  /** A host announced a service. `isGone`: it withdrew the service, with a TTL of 0. */
  onAnnouncement(host: string, service: Service, isGone: boolean): void;
  onError(error: Error): void;
}

type MakeSocket = typeof multicastDns;
type Records = Parameters<multicastDns.MulticastDNS['respond']>[0];

/** @throws HearsayError `HEARSAY_NOT_SUPPORTED` if the package is missing */
export const loadMulticast: () => Promise<MakeSocket> = lazily(async () => {
  // Bundlers only leave out a missing package if its import is in a `try`.
  try {
    return (await import('multicast-dns')).default;
  } catch (cause) {
    throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
      field: 'nearby',
      message: 'Finding people nearby needs the package multicast-dns. Run `npm install multicast-dns`.',
      value: 'multicast-dns',
      cause,
    });
  }
});

export class Mdns {
  /** One socket for each network, by this node's address in it. */
  readonly #sockets: ReadonlyMap<string, multicastDns.MulticastDNS>;

  /** @param hosts this node's address in each network */
  constructor(makeSocket: MakeSocket, hosts: readonly string[], listener: MdnsListener) {
    const open = (host: string): multicastDns.MulticastDNS => {
      const socket = makeSocket({ interface: host, bind: '0.0.0.0' });
      socket.on('error', (error) => listener.onError(error));
      socket.on('query', ({ questions = [] }) => {
        if (questions.some(({ name }) => name === SERVICE)) listener.onQuery();
      });
      socket.on('response', ({ answers = [], additionals = [] }, { address }) => {
        // A responder may put a service among the additional records (RFC 6763, section 12.1).
        const records = [...answers, ...additionals].filter(({ name }) => name.endsWith(SERVICE));
        // The source may be dialled, and unicast comes from anywhere, so require the local link (RFC 6762, section 11).
        if (records.length === 0 || !isOnLink(address)) return;
        for (const service of records) {
          if (service.type !== 'SRV') continue;
          const { name, data, ttl } = service;
          const text = records.flatMap((one) => (one.type === 'TXT' && one.name === name ? [one.data].flat() : []));
          listener.onAnnouncement(address, { name, port: data.port, text: text.map(String) }, ttl === 0);
        }
      });
      return socket;
    };
    this.#sockets = new Map(hosts.map((host) => [host, open(host)]));
  }

  query(): void {
    for (const socket of this.#sockets.values()) socket.query(SERVICE, 'PTR');
  }

  /** Announces a service in every network. @param serviceAt the service to announce from a given local address */
  announce(serviceAt: (host: string) => Service): void {
    for (const [host, socket] of this.#sockets) socket.respond(recordsOf(serviceAt(host), TTL_S));
  }

  /** Withdraws an announcement with a TTL of 0. Resolves when the packets are sent. */
  async withdraw(service: Service): Promise<void> {
    await Promise.all(
      Array.from(
        this.#sockets.values(),
        (socket) => new Promise<void>((resolve) => socket.respond(recordsOf(service, 0), () => resolve())),
      ),
    );
  }

  close(): Promise<void> {
    const closed = Array.from(
      this.#sockets.values(),
      (socket) => new Promise<void>((resolve) => socket.destroy(resolve)),
    );
    return Promise.all(closed).then(() => undefined);
  }
}

function recordsOf({ name, port, text }: Service, ttl: number): Records {
  return [
    { name: SERVICE, type: 'PTR', ttl, data: name },
    { name, type: 'SRV', ttl, data: { port, target: name.replace(SERVICE, 'local') } },
    { name, type: 'TXT', ttl, data: [...text] },
  ];
}
