/**
 * Nobody admits a device that comes by a personal link, so it knows no member's address. In a group with such a link,
 * each device notes its addresses in the map, and joins the overlay through the devices that noted theirs last.
 */
import { filter, merge, Subscription, type Observable } from 'rxjs';
import type { PeerId } from '../../../base/ids.ts';
import type { GroupShell } from '../core/group-shell.ts';
import { DAY_MS } from '../keys/mailbox-key-distribution.ts';
import { hadLinks } from '../membership/personal-links.ts';

export interface MeetingPort {
  /** Where others can dial this node. */
  addresses(): readonly string[];
  readonly addressesChanged$: Observable<unknown>;
  /** Keeps a link to a member, and joins the topic's overlay through it, until the result is unsubscribed. */
  joinThrough(topic: string, peer: PeerId, addresses: readonly string[]): Subscription;
}

/** The key of a device's entry: the day since 1970, and then its addresses. */
const KEY = 'contact';
/** The most devices that are dialled, and the most addresses of each (our choice). */
const MAX_DIALLED = 8;
/** A failed write is repeated at the group's next change, which the failure itself may cause (our choice). */
const MAX_ATTEMPTS = 3;

export function meetMembers(port: MeetingPort, shell: GroupShell): void {
  const links = new Map<string, Subscription>();
  const all = new Subscription(() => links.forEach((link) => link.unsubscribe()));
  let noted = '';
  let failures = 0;
  const onFailure = (): void => {
    if (++failures < MAX_ATTEMPTS) noted = '';
  };
  const review = (): void => {
    if (all.closed || !hadLinks(shell.members)) return;
    const today = Math.floor(shell.port.clock.now() / DAY_MS);
    const own = [today, ...port.addresses().slice(0, MAX_DIALLED)];
    if (shell.members.isIn(shell.our) && own.length > 1 && noted !== String(own)) {
      noted = String(own);
      shell.command((core) => core.map.noteOwn(KEY, own)).then(() => (failures = 0), onFailure);
    }
    const wanted = new Map(newestContacts(shell, today).map((one) => [[one.by, ...one.addresses].join(), one]));
    for (const [key, link] of links) if (!wanted.has(key) && links.delete(key)) link.unsubscribe();
    for (const [key, { by, addresses }] of wanted)
      if (!links.has(key)) links.set(key, port.joinThrough(shell.name, by, addresses));
  };
  const changes$ = shell.updates$.pipe(filter(({ type }) => type === 'all' || type === 'map' || type === 'people'));
  all.add(
    merge(changes$, port.addressesChanged$).subscribe({ next: () => queueMicrotask(review), error: () => undefined }),
  );
  shell.updates$.subscribe({ error: () => all.unsubscribe(), complete: () => all.unsubscribe() });
}

function newestContacts(shell: GroupShell, today: number): readonly { by: PeerId; addresses: readonly string[] }[] {
  const contacts = shell.mapEntriesOf(KEY).flatMap(({ by, value }) => {
    const [day, ...rest] = Array.isArray(value) ? (value as readonly unknown[]) : [];
    if (by === shell.our || !shell.members.mayRead(by) || typeof day !== 'number') return [];
    const addresses = rest.slice(0, MAX_DIALLED).filter((one) => typeof one === 'string');
    return { by, day: Math.min(day, today), addresses };
  });
  return contacts.sort((a, b) => b.day - a.day).slice(0, MAX_DIALLED);
}
