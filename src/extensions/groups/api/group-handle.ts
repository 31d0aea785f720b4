/**
 * Implements the `Group` that an app holds: builds the parts that serve the app's calls and streams, and gives each the
 * handle's {@link GroupContext}. `group-internals.ts` declares what other folders may use beyond the public `Group`.
 */
import type { Observable } from 'rxjs';
import { flagsOf } from '../../../base/argument-checks.ts';
import { expect } from '../../../base/errors.ts';
import { peerId, type PeerId } from '../../../base/ids.ts';
import { implementationOf } from '../../../base/util/public-api-facade.ts';
import { hasBytes } from '../history/pending-copies.ts';
import { Closing } from './leave/closing.ts';
import { RemoveAndLeaveOperations } from './leave/remove-and-leave-operations.ts';
import { AttachmentLifecycle } from '../attachments/attachment-lifecycle.ts';
import type { Group, GroupOptions, Inviters, Message, Proposal } from '../group-types.ts';
import type { HandlePort } from './group-handle-ports.ts';
import { PresenceDriver } from './presence-driver.ts';
import { HistoryView } from '../history/history-view.ts';
import { History } from '../history/history.ts';
import { GroupContext } from './group-context.ts';
import { Joining } from './joining.ts';
import { MembershipCalls } from './membership-calls.ts';
import { moversOf, moveTo, type Mover } from './move-to.ts';
import { UpdateDispatcher } from './update-dispatcher.ts';
import { PersonalStore } from '../history/personal-store.ts';
import { RoleCalls } from './role-calls.ts';
import { Sending } from './sending.ts';
import { isCoveredBy } from './app-replica-registry.ts';
import { KEEP_ALL } from '../messages/retention.ts';
import type { EphemeralMessage } from '../messages/wire-format-codecs.ts';
import { SyncBarrier } from './sync-barrier.ts';

const NO_PROPOSALS: readonly Proposal[] = [];

export class GroupHandle<T = unknown> extends GroupContext implements Group<T> {
  /** The user's read marks and mutes in this group. */
  readonly personal: PersonalStore<T>;
  /** Downloads, uploads and deletes the files that are attached to the group's messages. */
  readonly files: AttachmentLifecycle;
  readonly barrier: SyncBarrier = new SyncBarrier(this);
  readonly departures: RemoveAndLeaveOperations;
  readonly presence: PresenceDriver;
  readonly joining: Joining<T>;
  readonly sending: Sending<T>;
  readonly dispatcher: UpdateDispatcher<T>;
  readonly #view: HistoryView<T>;
  readonly #membership: MembershipCalls;
  readonly #closing: Closing;

  readonly messages$: Observable<Message<T>>;
  readonly history$: Observable<readonly Message<T>[]>;
  /** The ephemeral messages that members send for `hearsay/yjs`, such as cursor positions. */
  readonly ephemeral$: Observable<EphemeralMessage>;

  readonly send: Group<T>['send'] = (data, options) => this.sending.send(undefined, data, options);
  readonly edit: Group<T>['edit'] = (id, data) => this.sending.edit(undefined, id, data);
  readonly takeBack: Group['takeBack'] = (id) => this.sending.takeBack(id);
  readonly showOlder: Group['showOlder'] = (count) => this.#view.showOlder(count);
  readonly markRead: Group['markRead'] = () => this.personal.markRead();
  readonly show: Group['show'] = (status) => this.presence.status.show(status, this.shell.port.limits.maxPayloadBytes);
  readonly attach: Group['attach'] = (...given) =>
    this.isReader ? Promise.reject(this.refusal('reader')) : this.files.attach(...given);
  readonly file: Group['file'] = (attachment) => this.files.file(attachment);
  readonly share: Group['share'] = (name, replica) => this.replicas.share(name, replica);
  readonly invite: Group['invite'] = (options) => this.#membership.invite(options);
  readonly inviteFriends: Group['invite'] = (options) => this.#membership.invite(options, true);
  readonly placesLeft: Group['placesLeft'] = (link) => this.port.invites.placesLeft(link);
  readonly uninvite: Group['uninvite'] = (link) => this.#membership.uninvite(link);
  readonly remove: Group['remove'] = (id, options) => this.#membership.remove(id, options);
  readonly setRole: Group['setRole'] = (...given) => this.#roles((calls) => calls.setRole(...given));
  readonly setInviters: Group['setInviters'] = (...given) => this.#roles((calls) => calls.setInviters(...given));
  readonly handOver: Group['handOver'] = (...given) => this.#roles((calls) => calls.handOver(...given));
  readonly takeOver: Group['takeOver'] = (...given) => this.#roles((calls) => calls.takeOver(...given));
  readonly follow: Group['follow'] = (id) => this.#roles((calls) => calls.follow(id));
  readonly upgrade: Group['upgrade'] = () => this.#membership.upgrade();
  readonly leave: Group['leave'] = (options) => this.#closing.leave(options);
  readonly close: Group['close'] = () => this.#closing.close();

  constructor(name: string, port: HandlePort) {
    super(name, port);
    const history = new History<T>(port.our, port.name, (event) => this.warn(event));
    const view = (this.#view = new HistoryView(history));
    const personal = (this.personal = new PersonalStore({
      history,
      command: (run) => this.command(run),
      changed: (shown) => {
        history.touch();
        view.show(shown);
        this.presence.listPeople();
      },
    }));
    const presence = (this.presence = new PresenceDriver(this, personal));
    const files = (this.files = new AttachmentLifecycle(this, view.messages$));
    const parts = { view, personal, presence, files };
    this.joining = new Joining(this, parts);
    this.dispatcher = new UpdateDispatcher(this, parts, this.joining, () => this.close());
    this.sending = new Sending(this, view, files);
    this.departures = new RemoveAndLeaveOperations(this, this.barrier, files);
    this.#closing = new Closing(this, this.departures, files, () => this.end());
    this.#membership = new MembershipCalls(this, this.barrier, this.departures, this.#closing);
    this.messages$ = view.messages$;
    this.history$ = view.history$;
    this.ephemeral$ = this.dispatcher.ephemeral$.asObservable();
  }

  get history(): readonly Message<T>[] {
    return this.#view.history.messages;
  }

  get hasOlder(): boolean {
    return this.#view.history.hasOlder;
  }

  get unread(): readonly Message<T>[] {
    return this.personal.unread;
  }

  get protocolVersion(): number {
    return this.protocol.version;
  }

  get inviters(): Inviters {
    return this.shell.members.roles?.inviters ?? 'members';
  }

  get proposals(): readonly Proposal[] {
    return this.protocol.roles?.proposalsOf(this.shell.members) ?? NO_PROPOSALS;
  }

  get movers(): readonly Mover[] {
    return moversOf(this);
  }

  async moveTo(next: Parameters<Group['moveTo']>[0]): Promise<void> {
    const handle: unknown = Object(next) === next ? implementationOf(next) : next;
    expect(handle instanceof GroupHandle, 'next', 'to be a group, from `await node.group()`', typeof next);
    return moveTo(this, handle as GroupHandle);
  }

  async #roles(run: (calls: RoleCalls) => Promise<void>): Promise<void> {
    await this.admitted();
    return run(new RoleCalls(this, this.barrier));
  }

  async mute(person: PeerId, on: boolean = true, options?: Parameters<Group['mute']>[2]): Promise<void> {
    expect(typeof on !== 'string', 'on', 'to be true or false', on);
    return this.personal.mute(peerId(person), on, flagsOf(options, { everywhere: false }).everywhere);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  isOnlyOf(ours: readonly PeerId[]): boolean {
    return this.reported.people.every(({ devices }) => devices.every((device) => ours.includes(device)));
  }

  /** Whether the group has messages, app entries, saved documents, or data in a shared replica. */
  get isWritten(): boolean {
    return (
      this.#view.history.hasMessages ||
      this.shell.core.apps.log.lines.size > 0 ||
      Object.values(this.shell.saved('')).some(hasBytes) ||
      [...this.replicas.all.values()].some((replica) => !isCoveredBy(replica, null))
    );
  }

  /** Applies the options with which the app opens the group, perhaps not for the first time. */
  use(options: Pick<GroupOptions<T>, 'schema' | 'latest' | 'files'>): void {
    const { files = {} } = options;
    this.files.use(files);
    const { messages } = this.shell.core.messageStore.retention;
    this.#view.use(options, messages === KEEP_ALL.messages ? 0 : messages);
  }

  /** Tells the members that this device goes offline, and ends all streams. The shell runs on. */
  async end(): Promise<void> {
    if (this.isClosed) return;
    this.isClosed = true;
    this.release();
    this.dispatcher.stopTicking();
    this.shellIfAny?.receipts.flush();
    this.personal.save();
    this.command((core) => core.unconfirmedData.save()).catch(() => undefined);
    await this.command((core) => core.sendEphemeral('gone', null)).catch(() => undefined);
    this.dispatcher.unfollow();
    for (const stream of [...this.#view.subjects, this.dispatcher.ephemeral$]) stream.complete();
    this.completeStreams();
  }
}
