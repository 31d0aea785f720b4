/** Keeps with a message that waits the moment at which the app has made it. A batch has those of all its members. */
import type { Readership } from '../../base/address-book.ts';
import type { Bowl } from '../../base/agent.ts';
import type { Moment } from '../../base/call-order.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import type { GossipConfig } from '../config.ts';

/** Only messages that hearsay has made are keys, since an app may reuse its own objects. */
const moments = new WeakMap<object, readonly Moment[]>();

export function withMoment<Message extends object>(message: Message, moment: Moment): Message {
  moments.set(message, [moment]);
  return message;
}

export function withMomentsOf<Message extends object>(sources: readonly object[], message: Message): Message {
  const all = new Set(sources.flatMap((source) => moments.get(source) ?? []));
  if (all.size > 0) moments.set(message, [...all]);
  return message;
}

/** A message's own moments, or else that of the overtaken call whose handler has made it. */
function momentsOf(message: object, bowl: Bowl): readonly Moment[] | Moment | undefined {
  return moments.get(message) ?? hostOf(bowl).order.overtakenMoment();
}

export function isDoubtful(message: object, bowl: Bowl): boolean {
  return [momentsOf(message, bowl)].flat().some((moment) => moment?.isDoubtful === true);
}

/** Who could read the app's messages at each moment of this one. `undefined` unless trust has changed since. */
export function readershipsOf(message: object, config: GossipConfig, bowl: Bowl): readonly Readership[] | undefined {
  const found = momentsOf(message, bowl);
  if (found === undefined) return undefined;
  const all = [found].flat();
  if (all.every(({ past }) => past === undefined)) return undefined;
  return all.map(({ past }) => past ?? hostOf(bowl).addressBook.readershipUnder(config));
}

/** Those who could read at each of these moments. */
export function narrowest(readerships: readonly Readership[]): Readership {
  return readerships.reduce((one, other) => {
    const [first, second] = [one.config, other.config] as [GossipConfig, GossipConfig];
    const members = [...one.members].map(([label, devices]) => {
      const others = new Set(other.members.get(label));
      return [label, devices.filter((device) => others.has(device))] as const;
    });
    return {
      config: { ...(first.tell === 'anybody' ? second : first), hops: Math.min(first.hops, second.hops) },
      people: new Map([...one.people].filter(([device]) => other.people.has(device))),
      members: new Map(members),
    };
  });
}
