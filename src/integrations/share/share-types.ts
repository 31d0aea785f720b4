/** The public interface of `share`. */
import type { Group } from '../../extensions/groups/group-types.ts';
import type { NodeOptions } from '../../full/node-options.ts';
import type { TabApp, TabNode } from '../../full/tab-types.ts';
import type { StateHistory } from '../../extensions/replicas/layer/state-history.ts';
import type { StateRules } from '../../extensions/replicas/state/shared-store.ts';
import type { Texts } from './texts.ts';

/** The options of `share`. It needs either `keys` or `state`. @beta */
export interface ShareOptions<Store = object, State = unknown> extends Partial<StateRules<Store, State>> {
  /**
   * The name of the node's `dir`, of the app and of the first group. It has up to 60 bytes. Further groups are
   * `<name>-2` and so on.
   */
  readonly name: string;
  /** The address of a `hearsay relay --store`. It is the node's only entry of `keepers`. */
  readonly relay: string;
  /**
   * The shared keys of `localStorage`, in place of `state`, as for
   * [`storageState`](../../../docs/extensions/stores/reference.md#storagestate). Paths begin with the key.
   */
  readonly keys?: readonly string[] | RegExp | undefined;
  /** The store that an adapter in `state` reads. */
  readonly store?: Store | undefined;
  /**
   * With `keys`: a function that reads the storage again and redraws the page. `share` calls it once the page can read
   * other people's changes, and reloads the page if it throws. Without `refresh`, a page that nobody has touched
   * reloads itself, but not twice in a row. Otherwise the bar offers **Show changes**. Reloads use GET.
   */
  readonly refresh?: (() => unknown) | undefined;
  /**
   * `'any'` turns off [the rule for removals](../../../docs/extensions/share/reference.md#removals). It is for an app
   * that removes records by itself, such as yesterday's, or for a display that nobody touches.
   * @defaultValue `'by-user'`
   */
  readonly removals?: 'by-user' | 'any' | undefined;
  /**
   * A function that fetches the app's newest version, for example by updating its service worker. While
   * `status.isOutdated`, the bar offers **Update**, which awaits this function and then reloads. If it throws, the bar
   * shows the error.
   */
  readonly update?: (() => unknown) | undefined;
  /** The name that friends see. The bar asks a user who has none. @defaultValue the name in the user's link */
  readonly user?: string | undefined;
  /**
   * With `'once'`, all links are [ordinary ones](../../../docs/extensions/groups/reference.md#invite-links): each
   * admits one device, while its maker is online.
   * @defaultValue `'personal'`
   */
  readonly invites?: 'personal' | 'once' | undefined;
  /**
   * With `false`, the bar shows only if the page has its own `<hearsay-bar>`. The dialogs for opening a link, for
   * `startAfresh` and for `signOut` still show.
   * @defaultValue `true`
   */
  readonly bar?: boolean | undefined;
  /**
   * Replaces texts of the bar by key, as in `{ invite: 'Einladen', online: 'Da: {names}' }`. The type lists each key
   * with its default.
   * @defaultValue English
   */
  readonly texts?: Partial<Texts> | undefined;
  /**
   * Further [options of the node](../../../docs/reference/node.md#nodeoptions), such as `direct`, but not `dir`, `name`
   * and `keepers`.
   */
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
