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
   * Directory for the identity and the database, created if necessary. In a browser, a name for them in its IndexedDB.
   * One node at a time can use it.
   */
  readonly dir?: string;
  /**
   * If another node uses `dir`, waits until it has closed, instead of throwing `HEARSAY_LOCKED`.
   * @defaultValue false
   */
  readonly wait?: boolean;
  /**
   * Accepts an identity file to which its Unix group has access, as on a Kubernetes volume with `fsGroup`.
   * @defaultValue false, unless the environment has `HEARSAY_ALLOW_GROUP_ACCESS=1`
   */
  readonly allowGroupAccess?: boolean;
  /**
   * Your name, as friends see it in groups and invites. Nobody checks it.
   * @defaultValue the first 8 digits of the node's id
   */
  readonly name?: string;
  /**
   * Where to listen: `ws://127.0.0.1:7700` or, as everywhere, a multiaddr. Port 0 picks a free port. `false`: nowhere.
   * @defaultValue all networks of this computer, on a port that the node chooses once and keeps.
   */
  readonly listen?: string | readonly string[] | false;
  /**
   * More addresses where others can dial this node, for example a domain name or a forwarded port. `router` asks your
   * home router to forward one.
   */
  readonly announce?: string | readonly string[];
  /**
   * The peers for which this node acts as a circuit relay, so that they can be dialled at its address. It sees who
   * calls whom, but no content. Applies only if others can dial this node. `pals` includes the members of its groups.
   * @defaultValue pals
   */
  readonly relay?: Carry;
  /**
   * With `pals`, you and your pals find each other when you are in the same network, also without internet. So do
   * members of your topics and groups who are not your pals. Others there learn that hearsay runs, and not who you are.
   * Needs the package `multicast-dns`. @defaultValue false
   */
  readonly nearby?: 'pals' | false;
  /**
   * Whether to upgrade relayed links to pals to direct ones, by hole punching. It reveals your IP addresses to those
   * pals, and takes load off the relay. In Node it needs the package `node-datachannel`.
   * @defaultValue true
   */
  readonly direct?: boolean;
  /**
   * Up to four STUN servers for hole punching, such as `stun:stun.example:3478`. Links through a `wss://` relay need
   * one to become direct. The servers learn your IP address.
   * @defaultValue none but the peers that this node dialled at `ws://` or `rtc://` addresses
   */
  readonly stun?: readonly string[];
  /**
   * Nodes to stay connected to, through which this node joins topics that are open to anybody. `/dnsaddr/<name>` stands
   * for the addresses in its TXT records. In each option, `https://` means `wss://`, and `http://` `ws://`.
   */
  readonly bootstrap?: readonly string[];
  /**
   * Whether to dial unknown peers that other peers introduce to this node. This matters for gossip apps whose `hear` or
   * `tell` policy is `anybody`. With `false`, this node still introduces other peers to each other.
   * @defaultValue true
   */
  readonly discover?: boolean;
  /**
   * Tunes the HyParView overlays of this node's topics and groups. Give all nodes the same values.
   * @category Advanced
   */
  readonly overlay?: OverlayOptions;
  /** The node's key pair, used instead of `<dir>/identity`. */
  readonly identity?: Identity;
  /** Any `abstract-level` database, used instead of `<dir>/db`. It stays open when the node closes. */
  readonly store?: LevelDatabase;
  /**
   * With `power`, a call resolves and a message leaves only once it is synced, so both survive a power cut. With
   * `process`, nothing waits for a sync, and saved data survive only a killed process.
   * @defaultValue power
   */
  readonly durability?: 'process' | 'power';
  /**
   * Peers that may change the gossip config of this node's agents.
   * @category Advanced
   */
  readonly admins?: readonly string[];
  readonly limits?: Partial<Limits>;
  /**
   * The network's name, 1 to 64 bytes. Nodes of different networks refuse each other.
   * @defaultValue hearsay
   */
  readonly network?: string;
  /** The network's password. Peers without it are refused. */
  readonly password?: string;
  /**
   * The transports over which the node dials and listens.
   * @defaultValue WebSockets and WebRTC: `[wsTransport(), rtcTransport()]`
   */
  readonly transports?: readonly Transport[];
  /** Time and timers, for tests. */
  readonly clock?: Clock;
  /**
   * Receives a log line for each event of the node and its apps, with fields such as the peer, the topic and the reason
   * for a failure. A logger of the `pino` package can be passed as it is.
   * @defaultValue none
   */
  readonly logger?: Logger;
}

/** The HyParView settings of a node's topics and groups, for its option `overlay`. @category Networks */
export interface OverlayOptions {
  /**
   * The size of the active view: neighbours in each overlay, 2 to 16.
   * @defaultValue 5
   */
  readonly activeViewSize?: number;
  /**
   * The interval between two shuffles of the passive view, 1 s to 1 hour.
   * @defaultValue 60,000
   */
  readonly shuffleIntervalMs?: number;
}
