/** The calls of `GossipRun` into the code of a wrapped store or class. Types only. */
import type { Bowl, Effect } from '../base/agent.ts';
import type { RumorId } from '../base/ids.ts';
import type { ShownData } from './rumor/decode-body.ts';

export interface ObjectHooks {
  readonly log: { has(call: { readonly id: RumorId }): boolean };
  /** The notice for a call that this version cannot read. */
  quarantined(call: ShownData): readonly Effect[];
  /** The notice for the calls that stay in quarantine after a start, which releases those in `readable`. */
  restarted(readable: readonly { readonly id: RumorId }[], bowl: Bowl): readonly Effect[];
}
