/** Lines for one friend, or for the family. */
import type { Message } from '../model/ledger.ts';
import { lists } from '../model/phone.ts';
import { hasAddressedLines, type Data } from './app.ts';
import type { Device } from './device.ts';

export interface Address {
  readonly data: Pick<Data, 'to' | 'person'>;
  readonly draft: Pick<Message, 'readers' | 'isForFriends' | 'onlyFor'>;
}

/** The number of the next message decides, so a burst mixes all kinds. A named friend may be blocked or barred. */
export function addressLine(device: Device): Address | undefined {
  const { world, phone, version } = device;
  const number = world.ledger.messages.length;
  if (!hasAddressedLines(world.settings, version) || number % 3 === 2) return undefined;
  world.used.add('addressedLine');
  device.lookAtPolicy();
  const { policy } = phone;
  const friends = device.node.pals.targets().filter((id) => world.phoneOf(id)?.person !== phone.person);
  const person = number % 6 === 1 ? undefined : friends[Math.floor(number / 3) % friends.length];
  const onlyFor = person && world.phoneOf(person)?.person;
  if (person && onlyFor) return { data: { person }, draft: { readers: [onlyFor], isForFriends: true, onlyFor } };
  const family = policy.family.filter((one) => one.person !== phone.person && !policy.blocked.includes(one));
  return { data: { to: 'family' }, draft: { readers: family.map((one) => one.person), isForFriends: true } };
}

/** Whether the sender's policy bars the named friend, or that friend has ever dropped the sender. */
export function isRightlyRefused({ world, phone }: Device, { onlyFor, tick }: Message): boolean {
  if (onlyFor === undefined) return false;
  const isBarred = phone
    .policies(tick)
    .some(
      (policy) =>
        !lists(policy, policy.tell, onlyFor) || lists(policy, 'blocked', onlyFor) || !lists(policy, 'friends', onlyFor),
    );
  const hasLeft = world.ledger.choices.some(
    ({ by, list, whom, isOn }) => by.person === onlyFor && whom === phone.person && list === 'friends' && !isOn,
  );
  return isBarred || hasLeft;
}
