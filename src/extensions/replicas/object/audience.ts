/** The audiences of `pinAudience`: the people whom `tell` selected when a call was made. Equal ones are saved once. */
import { save, type Bowl, type Effect } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import { isOwnDevice, personOf, type People } from '../../../base/own-devices.ts';
import type { Whos } from '../../../wrapper/config.ts';
import { selected } from '../../../wrapper/core/hear-tell-peer-policy.ts';
import { digestOf } from './stored-calls.ts';

const AUDIENCES = '/object/audience/';
/** The audience of a call of the user that came from elsewhere. Nothing is saved under it, so it admits no friend. */
export const OWN_DEVICES = 'own';

type Audience = readonly [rule: 'only' | 'except', people: readonly PeerId[]];

function audienceOf(tell: Whos, bowl: Bowl): Audience {
  const devices = tell === 'anybody' ? (bowl.trust?.listed?.('blocked') ?? []) : selected(tell, bowl);
  const people = [...new Set(devices.map((device) => personOf(device, bowl)))].sort();
  return [tell === 'anybody' ? 'except' : 'only', people];
}

/** The key of the audience that `tell` selects now. */
export function audienceKey(tell: Whos, bowl: Bowl): string {
  return digestOf(JSON.stringify(audienceOf(tell, bowl)));
}

/** @param key from {@link audienceKey}, in the same turn */
export function saveAudience(key: string, tell: Whos, bowl: Bowl): readonly Effect[] {
  return bowl.saved.has(AUDIENCES + key) ? [] : [save(AUDIENCES + key, audienceOf(tell, bowl))];
}

export function inAudience(key: string, peer: PeerId, bowl: People & Pick<Bowl, 'saved'>): boolean {
  const [rule, people] = (bowl.saved.get(AUDIENCES + key) ?? ['only', []]) as Audience;
  const isListed = people.includes(peer) || people.includes(personOf(peer, bowl));
  return isListed === (rule === 'only') || isOwnDevice(peer, bowl);
}
