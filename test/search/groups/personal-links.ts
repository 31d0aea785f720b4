/**
 * The model and the checkers of personal links. A link is a device of its person that never runs, and its openers are
 * devices that it has linked. So the checkers of a removal hold for them as for any other.
 */
import type { Checker } from './checkers.ts';
import type { Device } from './device.ts';
import type { Act, Bar } from './model.ts';
import { about, at } from './views.ts';
import type { World } from './world.ts';

export const hasPersonalLinks = (seed: number): boolean => seed >= 300_000_000 && seed < 500_000_000;
/** In the last of them, the owner changes. */
export const FIRST_NEW_OWNER_SEED = 490_000_000;
export const hasNewOwners = (seed: number): boolean => hasPersonalLinks(seed) && seed >= FIRST_NEW_OWNER_SEED;

export interface PersonalLink {
  readonly text: string;
  readonly key: Device;
  readonly made: Act;
  /** Each storage in which somebody has tried it, with the epoch of that. */
  readonly openers: Map<Device, number>;
}

const all = new WeakMap<World, Map<number, PersonalLink>>();

export function linksOf(world: World): Map<number, PersonalLink> {
  return all.get(world) ?? all.set(world, new Map()).get(world)!;
}

/** The revocation or the removal that had ended a link before this epoch, and still holds. */
export function endOf({ model }: World, { key, made }: PersonalLink, epoch: number): Bar | undefined {
  if (made.groupModel.isAbandoned) return undefined;
  return made.groupModel.bars.find((bar) => bar.epoch < epoch && model.keepsOut(bar, key));
}

export const LINK_CHECKERS = {
  'ended-links-open-nothing': {
    promise: 'A personal link that was revoked, or whose person was removed, reads nothing newer and admits nobody',
    *always(world) {
      for (const link of linksOf(world).values())
        for (const [device, epoch] of link.openers) {
          const bar = endOf(world, link, epoch);
          if (bar === undefined) continue;
          for (const { said, where } of world.model.reads.filter((one) => one.device === device))
            if (said.bars.includes(bar))
              yield `${device.label} has ${about(said)} in ${where}, by a link that had ended`;
          for (const open of world.opens.filter(({ listed }) => listed.includes(device)))
            yield `${at(open)} lists ${device.label}, who came by a link that had ended`;
        }
    },
  },
  'links-open': {
    promise: 'A personal link opens with only the keeper online, as its person, and with the history of earlier epochs',
  },
} as const satisfies Record<string, Checker>;
