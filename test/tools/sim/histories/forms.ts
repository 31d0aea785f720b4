/** The histories whose apps, among friends and in each group, use `state` or `inPlace`. */
import type { StateApp } from '../../../../src/node/running-app.ts';
import { withGossip, type GossipStore, type SharingOptions } from '../../../../src/wrapper/with-gossip.ts';

export const FIRST_FORM_SEED = 900_000_000;
export type Form = 'state' | 'inPlace';

/** The forms take turns by tens, so that each meets every theme. */
export function formOf(seed: number): Form | undefined {
  return seed < FIRST_FORM_SEED ? undefined : seed % 20 < 10 ? 'state' : 'inPlace';
}

/** A list of tokens. @param got sees each token that hearsay gives the app */
export async function runList<App extends StateApp>(
  form: Form,
  sharing: SharingOptions,
  run: (agent: GossipStore) => Promise<App>,
  got?: (token: string) => void,
) {
  let list: readonly string[] = [];
  const set = (next: readonly string[]): void => {
    for (const token of next) if (!list.includes(token)) got?.(token);
    list = next;
  };
  const object = { add: (token: string) => set([...list, token]) };
  const app = await run(
    form === 'state'
      ? withGossip(object, { state: { get: () => list, set, subscribe: () => () => 0, initial: [] }, ...sharing })
      : (withGossip(object, { methods: { add: String }, reset: () => set([]), inPlace: true, ...sharing }) as never),
  );
  return { app: app as never, add: async (token: string) => (object.add(token), app.saved()), list: () => list };
}
