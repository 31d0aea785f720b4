/** The stems of proxy passing as mailed pokes. Each attempt is a poke of its own, so a retry erases the last body. */
import type { StemsView } from '../../../base/stems.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { GOSSIP_RUMOR } from '../../../marks/reserved-paths.ts';
import { RUMOR_LIFE_MS } from '../core/read-position.ts';
import type { MailedPoke } from './mailed-poke.ts';

export function mailedStems(stems: StemsView): readonly MailedPoke[] {
  return stems.mailed().map((stem) => ({
    id: `${stem.id}/${stem.to}/${stem.mailedMs}`,
    to: stem.to,
    mark: GOSSIP_RUMOR,
    // It outlasts `passWaitMs`, in case its sender stays away.
    untilMs: stem.mailedMs + RUMOR_LIFE_MS - 1,
    payload: () => encodePayload(stem.data(), Infinity),
  }));
}
