/** Mirrors one group into the web page's view model: its members, its latest messages and their attachments. */
import { auditTime, combineLatest, filter, map, repeat, Subscription, takeWhile, type Observer } from 'rxjs';
import { allAttachmentsIn, type Attachment } from '../../extensions/groups/files/attachment.ts';
import type { Group, GroupEvent, Message as Said, Person as Member } from '../../extensions/groups/group-types.ts';
import { offlineText } from '../../extensions/groups/keepers/client/keeper-status-text.ts';
import { rolesOf } from '../../extensions/control/role-change-requests.ts';
import { eventText } from './group-event-wording.ts';
import type { DeliveryView, GroupView, MessageView } from './page-protocol.ts';
import type { ViewModel } from './view-model.ts';
import { autoGroupCreatedMs } from './default-gossip-app.ts';
import { isEditable, textOf } from './text-of.ts';

/** The most messages of a group that a page gets. It gets the latest ones. */
const MAX_STORED = 100;

/** The page leaves a group's retention to the app, and lengthens no history that the app has opened. */
export const PAGE_GROUP_OPTIONS: { readonly claim: false; readonly latest: number } = {
  claim: false,
  latest: MAX_STORED,
};
/** The most attachments of one message that a page gets (our choice: five times as many as a page may send). */
const MAX_FILES = 100;
/** The minimum interval between progress updates for one download. */
const PROGRESS_MS = 250;

type Content = Pick<MessageView, 'text' | 'files' | 'moreFiles' | 'isFixed'>;

export class GroupObserver {
  readonly #group: Group;
  readonly #model: ViewModel;
  readonly #subscription = new Subscription();
  /** The group's messages that are currently shown on the web page, oldest first. */
  #shown: readonly Said[] = [];
  readonly #orders = new Map<string, number>();
  /** Cached, since each change of presence re-emits all shown messages, which may have 100 MiB of payloads. */
  readonly #contents = new WeakMap<Said, Content>();
  /** The progress subscriptions for the attachments of shown messages, by file id. */
  readonly #files = new Map<string, Subscription>();

  constructor(group: Group, model: ViewModel) {
    [this.#group, this.#model] = [group, model];
  }

  /** @param view receives the group's state, except for its messages */
  follow(view: Pick<Observer<GroupView>, 'next' | 'complete'>): Subscription {
    const { people$, keepers$, history$, messages$, events$ } = this.#group;
    const views$ = combineLatest([people$, keepers$]).pipe(map(([people]) => this.#view(people)));
    this.#subscription.add(views$.subscribe(view));
    this.#subscription.add(people$.subscribe(() => this.#shown.forEach((message) => this.#upsert(message))));
    this.#subscription.add(history$.subscribe((history) => this.#show(history)));
    const ephemeral$ = messages$.pipe(filter(({ kept }) => !kept));
    this.#subscription.add(ephemeral$.subscribe((message) => this.#upsert(message)));
    this.#subscription.add(events$.subscribe((event) => this.#warn(event)));
    return this.#subscription;
  }

  #warn(event: GroupEvent): void {
    const { name, people } = this.#group;
    const text = eventText(event, people);
    // The page shows a warning without a peer in every conversation, and one with a peer only in the activity log.
    if (text === undefined) this.#model.logActivity(`${event.reason} (in ${name})`, event.person, true);
    else
      this.#model.logActivity(autoGroupCreatedMs(name) === undefined ? `In ${name}: ${text}` : text, undefined, true);
  }

  #view(people: readonly Member[]): GroupView {
    const [offline, roles] = [offlineText(this.#group), rolesOf(this.#group)];
    return {
      name: this.#group.name,
      people: people.map(({ id, name, me, online, muted, role }) => ({
        id,
        name,
        me,
        online,
        ...(muted && { muted }),
        ...(roles && { role }),
      })),
      ...(roles && { roles }),
      ...(offline !== undefined && { offline }),
    };
  }

  #show(history: readonly Said[]): void {
    const latest = history.slice(-MAX_STORED);
    const [before, now] = [new Set(this.#shown), new Set(latest.map(({ id }) => id))];
    const lost = this.#shown.filter(({ id }) => !now.has(id));
    this.#shown = latest;
    this.#assignOrder(latest);
    for (const message of latest) if (!before.has(message)) this.#upsert(message);
    // A message that vanished after the first remaining one was taken back. Earlier ones only left the window.
    const [first] = latest;
    for (const { id } of lost)
      if (first === undefined || this.#orders.get(id)! > this.#orders.get(first.id)!) this.#model.takenBack(id);
    for (const { id } of lost) this.#orders.delete(id);
    if (lost.length > 0) this.#forgetFiles();
  }

  /**
   * Gives each message a sort key that follows the group's order, also for late arrivals. Timestamps would not, since
   * clocks differ.
   */
  #assignOrder(messages: readonly Said[]): void {
    for (const [index, { id }] of messages.entries()) {
      if (this.#orders.has(id)) continue;
      const before = this.#orders.get(messages[index - 1]?.id ?? '');
      const after = messages.slice(index + 1).find((one) => this.#orders.has(one.id));
      const next = after && this.#orders.get(after.id)!;
      this.#orders.set(id, next === undefined ? (before ?? 0) + 1 : ((before ?? next - 2) + next) / 2);
    }
  }

  #contentOf(groupMessage: Said): Content {
    const content = this.#contents.get(groupMessage) ?? contentOf(groupMessage.data);
    this.#contents.set(groupMessage, content);
    return content;
  }

  /** Stops watching the attachments of messages that are no longer shown. */
  #forgetFiles(): void {
    const shown = new Set(
      this.#shown.flatMap((groupMessage) => this.#contentOf(groupMessage).files ?? []).map(({ file }) => file),
    );
    for (const [file, subscription] of this.#files) {
      if (shown.has(file)) continue;
      subscription.unsubscribe();
      this.#files.delete(file);
    }
  }

  #upsert(groupMessage: Said): void {
    const { id, from, at, kept, edited, reached = [] } = groupMessage;
    const content = this.#contentOf(groupMessage);
    const order = this.#orders.get(id) ?? this.#orders.get(this.#shown.at(-1)?.id ?? '');
    const message: MessageView = {
      id,
      at,
      ...content,
      mine: from.me,
      from: from.id,
      group: this.#group.name,
      hops: 0,
      fates: deliveriesOf(from.id, this.#group.people, reached),
      ...(order !== undefined && { order: kept ? order : order + 0.5 }),
      ...(edited === true && { edited }),
    };
    this.#model.message(message);
    for (const file of content.files ?? []) this.#watchProgress(file);
  }

  /** Reports an attachment's download progress, across retries, until it is complete. */
  #watchProgress(attachment: Attachment): void {
    const { file, size } = attachment;
    if (this.#files.has(file)) return;
    const progress$ = this.#group.file(attachment).progress$.pipe(
      repeat({ delay: PROGRESS_MS }),
      takeWhile(({ loadedBytes }) => loadedBytes < size, true),
      auditTime(PROGRESS_MS),
    );
    const subscription = progress$.subscribe((progress) => this.#model.file({ file, ...progress }));
    this.#files.set(file, subscription);
    this.#subscription.add(subscription);
  }
}

function contentOf(data: unknown): Content {
  const files = allAttachmentsIn(data);
  return {
    text: textOf('', data),
    ...(files.length > 0 && { files: files.slice(0, MAX_FILES) }),
    ...(files.length > MAX_FILES && { moreFiles: files.length - MAX_FILES }),
    ...(!isEditable(data) && { isFixed: true }),
  };
}

/** @param reached the members who sent a receipt */
function deliveriesOf(author: string, people: readonly Member[], reached: readonly string[]): readonly DeliveryView[] {
  return people
    .filter(({ me }) => !me)
    .map(({ id, online }) => ({
      peer: id,
      state: id === author ? 'had' : reached.includes(id) ? 'has' : online ? 'here' : 'away',
    }));
}
