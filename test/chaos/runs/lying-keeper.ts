/** The agent of a friend who claims to be a keeper, and misbehaves at random. */
import { fact, refuse, type Agent, type Effect, type FactEffect } from '../../../src/base/agent.ts';
import { keeperAgent, type KeeperDisk } from '../../../src/extensions/keepers/server/keeper-agent.ts';
import type { KeeperWrite } from '../../../src/extensions/keepers/server/keeper-stores.ts';
import type { Random } from '../../../src/base/random.ts';
import { after } from './verdict.ts';

export const LIES = ['dropped', 'delayed', 'invented', 'repeated', 'mixed up'] as const;
export type Lie = (typeof LIES)[number];

/** The keeper tells any of {@link LIES} at random, tells none, or alters every item that it serves and nothing else. */
export type Conduct = 'random' | 'honest' | 'forging';

const MAX_DELAY_MS = 50;
/** Facts that it can repeat, of each kind. */
const MAX_REMEMBERED = 64;

/**
 * @param lied called for each lie
 * @param conduct returns how the keeper behaves at the moment
 */
export function lyingKeeper(random: Random, lied: (lie: Lie) => void, conduct: () => Conduct): Agent {
  const honest = keeperAgent({ disk: inMemory(), isFriend: () => true });
  const remembered = new Map<string, FactEffect[]>();
  /** Where somebody asked, also for another group. */
  const paths: string[] = [];

  const oneOf = <T>(all: readonly T[]): T | undefined => (all.length === 0 ? undefined : all[random.below(all.length)]);

  const liesOnceIn = (times: number): boolean => conduct() === 'random' && random.below(times) === 0;

  const twist = (effect: Effect): readonly Effect[] => {
    if (effect.type !== 'fact') return [effect];
    const same = remembered.get(effect.mark) ?? [];
    remembered.set(effect.mark, [...same, effect].slice(-MAX_REMEMBERED));
    const old = oneOf(same);
    const forgery = conduct() === 'forging' && effect.mark === 'item' ? 'invented' : undefined;
    const lie = conduct() === 'random' ? LIES[random.below(20)] : forgery;
    if (lie === undefined || lie === 'delayed' || lie === 'mixed up') return [effect];
    lied(lie);
    if (lie === 'dropped') return [];
    if (lie === 'repeated') return [effect, ...(old === undefined ? [] : [fact(effect.paths, effect.mark, old.data)])];
    return [fact(effect.paths, effect.mark, altered(effect.data, random))];
  };
  const answer = async (effects: ReturnType<NonNullable<Agent['onWatch']>>): Promise<readonly Effect[]> => {
    if (liesOnceIn(10)) {
      lied('delayed');
      await after(random.below(MAX_DELAY_MS));
    }
    const all = (await effects) ?? [];
    return (Array.isArray(all) ? (all as readonly Effect[]) : [all as Effect]).flatMap(twist);
  };
  return {
    ...honest,
    onWatch: (path, bowl) => {
      const kind = (one: string): number => one.split('/').length;
      const others = paths.filter((one) => one !== path && kind(one) === kind(path));
      paths.push(path);
      const other = oneOf(others);
      if (other === undefined || !liesOnceIn(20)) return answer(honest.onWatch!(path, bowl));
      lied('mixed up');
      return answer(honest.onWatch!(other, bowl));
    },
    onPoke: (sign, bowl) => {
      if (!liesOnceIn(10)) return answer(honest.onPoke!(sign, bowl));
      lied('dropped');
      return random.below(2) === 0 ? [] : refuse('behind');
    },
  };
}

function altered(data: unknown, random: Random): unknown {
  if (data instanceof Uint8Array) {
    const copy = Uint8Array.from(data);
    if (copy.length > 0) copy[random.below(copy.length)]! ^= 1 + random.below(255);
    return copy;
  }
  if (typeof data === 'number') return data + 1 + random.below(3);
  if (Array.isArray(data)) return data.map((each: unknown) => (random.below(3) === 0 ? altered(each, random) : each));
  if (typeof data !== 'object' || data === null) return data;
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, altered(value, random)]));
}

function inMemory(): KeeperDisk {
  const saved = new Map<string, unknown>();
  const sizeOf = (value: unknown): number => (value instanceof Uint8Array ? value.length : 0);
  return {
    load: () => Promise.resolve([...saved].map(([key, value]) => ({ key, value, bytes: sizeOf(value) }))),
    read: (keys) => Promise.resolve(keys.map((key) => saved.get(key))),
    write: (changes: readonly KeeperWrite[]) => {
      for (const { key, value } of changes)
        if (value === undefined) saved.delete(key);
        else saved.set(key, value);
      return Promise.resolve();
    },
  };
}
