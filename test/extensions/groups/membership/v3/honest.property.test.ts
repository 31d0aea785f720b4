/** Honest devices change a group concurrently, and meet at random. `SEEDS=1000` runs more histories. */
import { expect, test } from '@jest/globals';
import { seededRandom } from '../../../../../src/base/random.ts';
import { Device, settle } from './device.ts';

const SEEDS = Number(process.env['SEEDS'] ?? 25);
const ROLES = ['admin', 'admin', 'member', 'reader', 'owner'] as const;

const mayReturn = ({ log }: Device, { id, person }: Device) => person === id && !log.isIn(id) && log.roles.mayInvite;

function remove(seed: number, by: Device, targets: Device[]): void {
  if (targets.length === 0 || !targets.every(({ id }) => by.log.mayRemove(id))) return;
  by.remove(...targets.sort((a, b) => Number(a === by) - Number(b === by)));
  expect([seed, targets.filter(({ id }) => by.log.isIn(id)).length]).toEqual([seed, 0]);
}

function history(seed: number): readonly Device[] {
  const random = seededRandom(`honest ${seed}`);
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)]!;
  const devices = [new Device('D0')];
  for (let step = 0; step < 50; step += 1) {
    const [by, other, role] = [pick(devices), pick(devices), pick(ROLES)];
    const { log, names } = by;
    const theirs = devices.filter(({ id, person }) => person === other.person && log.isIn(id));
    const choice = log.mayRead(by.id) ? random.below(12) : 11;
    const mayAdd = devices.length < 8 && log.mayAdd();
    if (choice < 2 && mayAdd && log.roles.mayInvite) devices.push(by.invite(`D${devices.length}`));
    else if (choice === 2 && mayAdd) devices.push(by.link(`D${devices.length}`));
    else if (choice === 3)
      remove(seed, by, other.person === by.person && random.below(2) === 0 ? theirs.slice(0, 1) : theirs);
    else if (choice === 4 && mayReturn(by, other)) by.admit(other);
    else if ([5, 6].includes(choice) && by.changes.refusalToSet([other.id], role) === undefined) {
      by.setRole(other, role);
      expect([seed, by.names, log.roles.roleOf(other.id)]).toEqual([seed, names, role]);
    } else if (choice === 7 && log.roles.roleOf(by.id) === 'owner') {
      by.say(by.changes.setInviters(pick(['members', 'admins'] as const)));
      expect([seed, by.names]).toEqual([seed, names]);
    } else if (choice === 8) {
      const { roles } = by;
      by.messages += 1;
      by.restart();
      expect([seed, by.roles]).toEqual([seed, roles]);
    } else settle(by, other);
  }
  return devices;
}

test('devices in one reign end with the same members, roles and key, and stop signing', () => {
  let pairs = 0;
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const devices = history(seed);
    settle(...devices);
    const inside = devices.filter(({ id, log }) => log.isIn(id));
    const viewOf = ({ roles, log }: Device) => ({ seed, roles, secrets: log.secrets });
    const isSplit = inside.some(({ reign }) => reign !== inside[0]!.reign);
    for (const one of inside) {
      const peers = inside.filter(({ reign }) => reign === one.reign);
      expect(viewOf(one)).toEqual(viewOf(peers[0]!));
      if (!isSplit) expect([seed, one.log.isKeyStale && one.log.mayRead(one.id)]).toEqual([seed, false]);
      pairs += Number(one !== peers[0]);
    }
  }
  expect(pairs).toBeGreaterThan(SEEDS);
});
