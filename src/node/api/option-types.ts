/** The options of `createNode`. Types only. */
import type { Carry } from '../../network/relay/relay-server.ts';
import type { Clock } from '../../base/clock.ts';
import type { Limits } from '../../base/limits.ts';
import type { Identity } from '../../transport/identity.ts';
import type { Transport } from '../../transport/transport.ts';
import type { Logger } from '../root/logger.ts';

/**
 * An `abstract-level` database. The type names only a few identifying members, so that your compiler needs none of that
 * package's types.
 * @category Advanced
 */
export interface LevelDatabase {
  /** This, `supports` and `open` have their meanings of `abstract-level`. */
  readonly status: string;
  readonly supports: { readonly encodings: object };
  open(): Promise<void>;
}

/**
 * The options of `createNode`. Only `dir` is required, and not even that if you give `store` and `identity`.
 * @category Basics
 */
export interface GossipNodeOptions {
  /**
   * The [directory](../../../docs/reference/storage.md) for the identity and the data, which is created if necessary. A
   * relative path is resolved at the call. One node at a time can use it. Another node's `db` folder fails with
   * `HEARSAY_BAD_CONFIG`. In a browser, it is a name in IndexedDB.
   * @defaultValue required, unless you give `identity` and `store`
   */
  readonly dir?: string;
  /**
   * With `true`, waits until no other node uses `dir`, instead of failing with `HEARSAY_LOCKED`.
   * @defaultValue `false`
   */
  readonly wait?: boolean;
  /**
   * Accepts an identity file to which [its Unix group has access](../../../docs/reference/storage.md#permissions). That
   * suits a Kubernetes volume with `fsGroup`.
   * @defaultValue `false`, unless `HEARSAY_ALLOW_GROUP_ACCESS` is `1`
   */
  readonly allowGroupAccess?: boolean;
  /**
   * The user's display name: 1 to 64 bytes, not blank, and without control characters. Mutual friends get it, and so
   * does the holder of an invite. Nobody verifies it.
   *
   * Groups: The members of your groups get it, too.
   * @defaultValue the first 8 digits of the id
   */
  readonly name?: string;
  /**
   * An [address](../../../docs/reference/node.md#addresses) to listen on, such as `ws://127.0.0.1:7700`, or a list.
   * Port 0 picks a free one, which a single `ws://` address keeps for later starts. `false`: nowhere. Without a
   * WebSocket transport, there is no default.
   * @defaultValue all networks, on a port that the node chooses and keeps while it is free
   */
  readonly listen?: string | readonly string[] | false;
  /**
   * Up to 8 addresses, without a peer id, at which others can dial the node: a forwarded port, a container's host, a
   * domain name. With one, a node that listens on all networks no longer publishes this computer's own addresses.
   * `'router'` asks your home router for one more, by NAT-PMP.
   */
  readonly announce?: string | readonly string[];
  /**
   * [For whom](../../../docs/reference/node.md#carry) the node is a [circuit
   * relay](../../../docs/guides/nat-traversal.md). It applies only if others can dial the node. The node sees who calls
   * whom, but no content.
   * @defaultValue `'pals'`
   */
  readonly relay?: Carry;
  /**
   * With `'pals'`, finds friends, and members of your topics, in the local network by mDNS, and dials them at their
   * private addresses. That works without the internet. Others there learn that hearsay runs. It needs the package
   * `multicast-dns`.
   *
   * Groups: It also finds the members of your groups.
   * @defaultValue `false`
   */
  readonly nearby?: 'pals' | false;
  /**
   * Upgrades relayed links by hole punching, which takes load off the relay, and reveals your IP addresses to the other
   * end. It applies to mutual pals. With `false`, the node sends them no ICE candidates. That alone [does not hide your
   * IP addresses](../../../SECURITY.md#metadata-exposure). In Node it needs the package `node-datachannel`.
   *
   * Groups: It also applies between a group's member and their inviter.
   * @defaultValue `true`
   */
  readonly direct?: boolean;
  /**
   * Up to four STUN servers for hole punching, as `stun:<host>` or `stun:<host>:<port>`, by default at port 3478. The
   * node also asks peers that it dialled at `ws://` or `rtc://` addresses. Links through a `wss://` relay need one to
   * become direct. A STUN server learns your IP address.
   * @defaultValue `[]`
   */
  readonly stun?: readonly string[];
  /**
   * A list of addresses to stay connected to. Through them the node meets strangers in open topics, and finds public
   * relays.
   */
  readonly bootstrap?: readonly string[];
  /**
   * With `false`, the node dials no strangers that other peers introduce. Others can still learn of each other through
   * it. It does not restrict `nearby`.
   * @defaultValue `true`
   */
  readonly discover?: boolean;
  /**
   * Tunes the HyParView overlays, with [`OverlayOptions`](../../../docs/reference/node.md#overlayoptions).
   * @category Advanced
   */
  readonly overlay?: OverlayOptions;
  /** An [`Identity`](../../../docs/reference/node.md#identity). @defaultValue `<dir>/identity` */
  readonly identity?: Identity;
  /**
   * A [database of your own](../../../docs/reference/storage.md#your-own-database), of `abstract-level` 2 or newer. It
   * stays open when the node closes.
   *
   * The command: It cannot reach such a node.
   *
   * Groups: Such a node cannot share [files](../../../docs/extensions/groups/files.md).
   * @defaultValue `<dir>/db`
   */
  readonly store?: LevelDatabase;
  /**
   * With `'power'`, saved data [survive a power cut](../../../docs/concepts/guarantees.md#durability). With
   * `'process'`, no call waits for a sync, and they survive only a killed process.
   * @defaultValue `'power'`
   */
  readonly durability?: 'process' | 'power';
  /**
   * The ids of peers that may [change the gossip config](../../../docs/reference/trust.md#changes-of-the-config) of
   * this node's apps, unless they are blocked.
   * @category Advanced
   */
  readonly admins?: readonly string[];
  /** Any of the [configurable limits](../../../docs/reference/limits.md#limits). */
  readonly limits?: Partial<Limits>;
  /**
   * The network's name, 1 to 64 bytes. Nodes of different networks refuse each other. After a start with another
   * `network` or `password`, strangers get none of the earlier messages in the node's logs. Friends keep their
   * backlogs, and the answers of your `onWatch` are not affected.
   * @defaultValue `'hearsay'`
   */
  readonly network?: string;
  /**
   * The network's password. Nodes with different passwords refuse each other. Composed and decomposed accents are the
   * same.
   */
  readonly password?: string;
  /**
   * The [transports](../../../docs/reference/transports.md) over which the node dials and listens.
   * @defaultValue `[wsTransport(), rtcTransport()]`
   */
  readonly transports?: readonly Transport[];
  /** A `Clock`, for tests. @defaultValue the system's */
  readonly clock?: Clock;
  /**
   * A [`Logger`](../../../docs/reference/node.md#logger), which gets a line for each event of the node and its apps.
   * Without one, the node [prints a programmer's mistakes](../../../docs/reference/node.md#without-a-logger).
   */
  readonly logger?: Logger;
}

/** The HyParView settings of a node's topics and groups, for its option `overlay`. @category Networks */
export interface OverlayOptions {
  /** Neighbours in each overlay, 2 to 16. @defaultValue `5` */
  readonly activeViewSize?: number;
  /** The time between two shuffles of the passive view, 1 s to 1 hour. @defaultValue `60000` */
  readonly shuffleIntervalMs?: number;
}
