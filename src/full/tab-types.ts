/** The public interface of the `tabNode` of `hearsay`. Types only. */
import type { Agent } from '../base/agent.ts';
import type { LentMe, Me } from '../extensions/devices/me-types.ts';
import type { StateHistory } from '../extensions/replicas/layer/state-history.ts';
import type {
  CoreTabApp,
  CoreTabNode,
  CoreTabRunOptions,
  CoreTabStatus,
  LentApp,
  LentNode,
} from '../tabs/tab-types.ts';
import type { GossipStore } from '../extensions/replicas/state/state-types.ts';
import type { RoomCalls } from '../node/api/app-types.ts';
import type { HearsayNode } from './hearsay-node.ts';
import type { AppOf, GossipApp } from './app-types.ts';
import type { ItemsApp } from '../extensions/items/items-app.ts';
import type { AppStatus } from '../extensions/status/app-status.ts';
import type { TabNotifications } from '../extensions/tabs/notifications/notification-types.ts';

/**
 * One node for all tabs of a browser profile. It runs in one of them, and the others mirror its apps.
 * @category Basics
 */
export interface TabNode extends Pick<CoreTabNode, 'id' | 'pals' | 'people$' | 'erase'> {
  /**
   * Runs an app from `withGossip` with `events` or `marks`, and returns at once. If this tab already runs an app with
   * that name, or one that wraps the same object, it closes that app.
   *
   * Stores and classes: It also runs an app with `state` or `inPlace`.
   *
   * Groups: An app replaces one of its name only in the same group.
   * @throws HearsayError `HEARSAY_BAD_CONFIG`, also for any other agent
   */
  run<A extends Agent>(name: string, agent: A, options?: TabRunOptions): TabAppOf<A>;
  /**
   * Devices: `node.me.remove`, which keeps its place among the apps' messages as the calls of {@link pals} do.
   * @beta
   */
  readonly me: Pick<Me, 'remove'>;
  /** Outboxes: Web Push for this browser profile. @beta */
  readonly notifications: TabNotifications;
  /**
   * Moves the node to this tab, starts the tab's apps, and resolves with the result of `work`. Do not keep the node: it
   * closes at the next hand-over. `work` may wait for an inviter (docs/reference/tabs.md#invites-across-a-hand-over).
   *
   * Groups: The node's groups close with it, and so do your subscriptions to them.
   * @throws HearsayError `HEARSAY_LOCKED` if another tab keeps the node for 20 s, `HEARSAY_TIMEOUT` if the node has
   *   not opened after 120 s, `HEARSAY_NOT_SUPPORTED` outside a page, and the errors of `createNode`
   * @example const link = await tab.use((node) => node.pals.invite());
   */
  use<T>(work: (node: LentNode<HearsayNode> & LentMe) => T | PromiseLike<T>): Promise<T>;
}

/** The options of {@link TabNode.run}. @category Basics */
export interface TabRunOptions extends CoreTabRunOptions {
  /**
   * Groups: The name of the [group](../../docs/extensions/groups/README.md#running-an-app-in-a-group) in which the app
   * runs, as for `node.group`. `undefined` is refused.
   * @beta
   */
  readonly in?: string;
}

/** The status of an app in one tab. @category Basics */
export interface TabStatus extends AppStatus, CoreTabStatus {}

/** An app in one tab, wherever the node runs. @category Basics */
export interface TabApp extends CoreTabApp<TabStatus> {
  /**
   * Resolves once this tab's changes so far are on disk. Rejects as `use` does, or with the error of a failed write.
   * The changes are not lost then: they wait for the next attempt.
   */
  saved(): Promise<void>;
}

type Mirrored = keyof ItemsApp | 'publish' | 'poke' | 'configure' | 'config$' | 'received$';

/**
 * An app with `events` or `marks` in one tab. Every tab has its config and status. Its handlers and `received$` get
 * each message in one tab: the one with the node. Only `use` moves the node to this tab. It has `publish`, `poke`,
 * `configure`, `config$` and `received$` of {@link GossipApp}, and with `events` its {@link RoomCalls}.
 *
 * Items: Every tab has its items and replies, and the members of {@link ItemsApp}. `ended$` emits only in the tab with
 * the node.
 * @category Basics
 */
export type TabGossipApp<Running extends Record<Mirrored, unknown> = GossipApp> = Pick<
  Running,
  Mirrored | (keyof RoomCalls & keyof Running)
> &
  Omit<TabApp, 'saved'> & {
    /** As {@link TabNode.use}, with the running app, for `peek` or `explain`. */
    use<T>(work: (app: LentApp<Running>) => T | PromiseLike<T>): Promise<T>;
  };

type TabAppOf<A extends Agent> = A extends GossipStore
  ? TabApp & StateHistory
  : AppOf<A> extends Record<Mirrored, unknown>
    ? TabGossipApp<AppOf<A>>
    : TabApp;
