/** What a kind of step is, and the picker with which it draws its arguments. */
import type { Random } from '../../../../src/base/random.ts';
import type { Device, Open } from '../device.ts';
import type { World } from '../world.ts';

/** The arguments of a step are plain data that name devices, groups and messages, so a history can be printed. */
export interface Kind<Args> {
  /** How often it is drawn, compared to the others, before each seed changes that. */
  readonly weight: number;
  /** A fault of the surroundings, and no call of the API. */
  readonly isFault?: boolean;
  /** @returns `undefined` if the step makes no sense now */
  draw(picker: Picker): Args | undefined;
  /** @returns `false` if it makes no sense, since shrinking has dropped a step that it needs */
  run(world: World, args: Args): Promise<false | void>;
}

export const kind = <Args>(given: Kind<Args>): Kind<Args> => given;

/** Names a group of a device. */
export interface DeviceInGroup {
  readonly by: string;
  readonly group: string;
}

export const GROUPS = ['trip', 'home', 'notes'] as const;

export class Picker {
  readonly world: World;
  /** How many of {@link GROUPS} this history uses. */
  groups = 1;
  /** Devices of users. A history costs about the square of it. */
  maxUsers = 4;
  readonly #random: Random;
  #numbers = 0;

  constructor(world: World, random: Random) {
    [this.world, this.#random] = [world, random];
  }

  below(bound: number): number {
    return this.#random.below(bound);
  }

  oneIn(count: number): boolean {
    return this.below(count) === 0;
  }

  pick<T>(items: readonly [T, ...T[]]): T;
  pick<T>(items: readonly T[]): T | undefined;
  pick<T>(items: readonly T[]): T | undefined {
    return items.length === 0 ? undefined : items[this.below(items.length)];
  }

  /** A number for a text or a link, each once. */
  number(): number {
    return (this.#numbers += 1);
  }

  groupName(): string {
    return GROUPS[this.below(this.groups)]!;
  }

  /** A running device of somebody who is no keeper. */
  user(fits: (device: Device) => boolean = () => true): Device | undefined {
    return this.pick(this.world.users.filter((device) => device.node !== undefined && fits(device)));
  }

  /** An open group. Now and then it is one that the device is no member of. */
  open(fits: (open: Open) => boolean = () => true): Open | undefined {
    const isAny = this.oneIn(10);
    return this.pick(this.world.opens.filter((open) => (isAny || open.isMember) && fits(open)));
  }

  /** Arguments for a step in an open group. */
  inGroup<More>(
    more: (open: Open) => More | undefined,
    fits?: (open: Open) => boolean,
  ): (DeviceInGroup & More) | undefined {
    const open = this.open(fits);
    const args = open && more(open);
    return open && args && { by: open.device.label, group: open.name, ...args };
  }

  /** Arguments for a step on a running device. */
  onDevice<More>(
    more: (device: Device) => More | undefined,
    fits?: (device: Device) => boolean,
  ): ({ by: string } & More) | undefined {
    const device = this.user(fits);
    const args = device && more(device);
    return device && args && { by: device.label, ...args };
  }

  /** A label for one more device of a person, if there is room. */
  nextLabel(person: string): string | undefined {
    const count = this.world.devices.filter((device) => device.person === person).length;
    return this.world.users.length < this.maxUsers && count < 4 ? `${person}${count + 1}` : undefined;
  }
}

export function running(world: World, label: string): Device | undefined {
  return world.running.find((device) => device.label === label);
}

/** A kind of step in an open group. */
export function inGroup<More>(
  weight: number,
  draw: (picker: Picker) => (DeviceInGroup & More) | undefined,
  run: (world: World, open: Open, args: More) => Promise<false | void>,
): Kind<DeviceInGroup & More> {
  return {
    weight,
    draw,
    run: async (world, args) => {
      const open = running(world, args.by)?.open.get(args.group);
      return open !== undefined && run(world, open, args);
    },
  };
}

/** A kind of step on a running device. */
export function onDevice<More>(
  weight: number,
  draw: (picker: Picker) => ({ by: string } & More) | undefined,
  run: (world: World, device: Device, args: More) => Promise<false | void>,
): Kind<{ by: string } & More> {
  return {
    weight,
    draw,
    run: async (world, args) => {
      const device = running(world, args.by);
      return device !== undefined && run(world, device, args);
    },
  };
}

/** Reports a call that resolved without its effect. A node that died meanwhile shows nothing. */
export function expectEffect(world: World, device: Device, call: string, hasEffect: () => boolean): void {
  if (device.node !== undefined && !hasEffect())
    world.model.broke('calls-take-effect', `${call} resolved at ${device.label}, and had no effect`);
}

/** Every fifth step of a history removes with `revoke`. That draws no random number. */
export const revokeIn = ({ world }: Picker): { revoke?: true } => (world.model.step % 5 === 0 ? { revoke: true } : {});

/** A user who is warned of a loss, and goes ahead. */
export function insisting(call: (force: boolean) => Promise<void>): Promise<void> {
  return call(false).catch((error: { readonly code?: string }) => {
    if (error.code !== 'HEARSAY_UNREACHABLE') throw error;
    return call(true);
  });
}
