/** The public interface of `share`. */
import type { Group } from '../../extensions/groups/group-types.ts';
import type { NodeOptions } from '../../full/node-options.ts';
import type { TabApp, TabNode } from '../../full/tab-types.ts';
import type { StateHistory } from '../../extensions/replicas/layer/state-history.ts';
import type { StateRules } from '../../extensions/replicas/state/shared-store.ts';
import type { Texts } from './texts.ts';

/** The options of `share`. It needs either `keys` or `state`. @beta */
export interface ShareOptions<Store = object, State = unknown> extends Partial<StateRules<Store, State>> {
  /** Names the node's `dir`, the app and its first group. */
  readonly name: string;
  /** The address of a `hearsay relay --store`. */
  readonly relay: string;
  /** The shared keys of `localStorage`, in place of `state`. */
  readonly keys?: readonly string[] | RegExp | undefined;
  /** The store that an adapter in `state` reads. */
  readonly store?: Store | undefined;
  /** With `keys`: reads the storage again, and draws. Without it, a reload shows friends' changes. */
  readonly refresh?: (() => unknown) | undefined;
  /** With `'any'`, a page that nobody has touched removes items, too, and no wipe waits. @defaultValue 'by-user' */
  readonly removals?: 'by-user' | 'any' | undefined;
  /** Fetches the app's newest version, as past a service worker. The bar's Update awaits it, and then reloads. */
  readonly update?: (() => unknown) | undefined;
  /** The name that friends see. @defaultValue the name in the user's link, or one that the bar asks for */
  readonly user?: string | undefined;
  /** With `'once'`, each link admits one device, while its maker is online. @defaultValue 'personal' */
  readonly invites?: 'personal' | 'once' | undefined;
  /** With `false`, the bar shows only where the page has a `<hearsay-bar>`. @defaultValue true */
  readonly bar?: boolean | undefined;
  /** Replaces texts of the bar. */
  readonly texts?: Partial<Texts> | undefined;
  /** Further options of the node, as for `tabNode`. */
  readonly node?: Omit<NodeOptions, 'dir' | 'name' | 'keepers'> | undefined;
}

/** A page under `share`. @beta */
export interface SharedPage {
  /**
   * The app in the current group. It stays the same object when the user switches to another. Its `close()` also
   * removes the bar, and gives `keys` back to `localStorage`.
   */
  readonly app: TabApp & StateHistory;
  /** Gives access to the page's node, by `use`. */
  readonly tab: Pick<TabNode, 'use'>;
  /**
   * As `tab.use`, with the group that the page shows, for example for its files. It first waits until the app has
   * started.
   */
  readonly inGroup: <T>(work: (group: Group) => T | PromiseLike<T>) => Promise<T>;
  /**
   * Resolves with the page's address, without its query, and with a link in its fragment. With a name, that is a
   * personal link for a new person, which works as a password. Otherwise it is an ordinary one.
   * @param options.role the person's role from the first opening on, by default `'member'`. The others need a personal
   *   link, and the relay has the role before the call resolves
   * @throws HearsayError as `group.invite`, `group.setRole` and `tab.use` do
   */
  readonly invite: (
    name?: string,
    options?: { readonly role?: 'admin' | 'member' | 'reader' | undefined },
  ) => Promise<string>;
  /**
   * Takes this browser out of its groups, erases their data and its identity, and reloads all tabs.
   * @param options.force signs out even if that loses something. Ask the user first
   * @throws HearsayError `HEARSAY_UNREACHABLE` while changes may be only on this device, `HEARSAY_REFUSED` if it has
   *   private data, or its user has no way back in
   */
  readonly signOut: (options?: { readonly force?: boolean }) => Promise<void>;
  /**
   * Founds a new group with the present data and their attachments, and shows it in all tabs. The old group stays, and
   * tells its members that it has moved. Once the page shows the new group, the call resolves with the names of the old
   * one's other people, who need new links.
   * @throws HearsayError `HEARSAY_TOO_LARGE` if the data alone exceed the quota, `HEARSAY_NOT_A_MEMBER`,
   *   `HEARSAY_REFUSED` for a reader or an outdated app, and as `tab.use` does
   */
  readonly startAfresh: () => Promise<readonly string[]>;
}
