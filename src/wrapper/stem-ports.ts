/** Connects proxy passing with `passWaitMs` to the outbox, and to the calls that publish. */
import type { Bowl } from '../base/agent.ts';
import { HearsayError } from '../base/errors.ts';
import type { OutboxSurvey, StemsView } from '../base/stems.ts';
import { lazily } from '../base/util/lazy-import.ts';
import type { CoreSetup, GossipCore } from './core/gossip-core.ts';
import type { Input } from './core/inputs-and-effects.ts';
import type { MailboxPassing } from './core/mailbox-passing.ts';
import { fieldsMissing } from './inner-agent.ts';
import { bytesOf, type Body } from './rumor/decode-body.ts';
import { passedRumor } from './rumor/proxy-passing-format.ts';

let Passing: typeof MailboxPassing | undefined;

export const loadStems: () => Promise<void> = /* @__PURE__ */ lazily(async () => {
  Passing = (await import('./core/mailbox-passing.ts')).MailboxPassing;
});

export function stemsWaiting(waitMs: number | undefined): CoreSetup<Body>['makeStems'] {
  if (waitMs === undefined) return undefined;
  return (context, setup) => {
    if (Passing === undefined) throw fieldsMissing('with `passWaitMs`');
    return new Passing(context, setup, setup.held, waitMs);
  };
}

export function stemsView({ stems }: GossipCore<Body>, { now }: Bowl): StemsView | undefined {
  if (stems === undefined) return undefined;
  return {
    needs: () => stems.needs(now),
    mailed: () =>
      stems.mailed.map(({ body, hops, ...stem }) => ({ ...stem, data: () => passedRumor(bytesOf(body), hops) })),
  };
}

export function surveyInput({ held }: GossipCore<Body>, survey: OutboxSurvey, { seen }: Bowl): Input<Body> {
  const known = held.map(({ id }) => id).filter((id) => seen(id)?.delivered === true);
  return { type: 'OutboxSurveyed', survey, known };
}

/** @throws HearsayError `HEARSAY_OVERLOADED` if these messages could not wait for their proxies */
export function expectRoomToWait(
  { stems, config }: GossipCore<Body>,
  messages: readonly { readonly bytes: number; readonly hops?: number | undefined }[],
): void {
  if (stems === undefined || config.pass === false) return;
  const held = messages.filter(({ hops = Infinity }) => hops > 1);
  const bytes = held.reduce((sum, one) => sum + one.bytes, 0);
  if (held.length === 0 || stems.hasRoomFor(held.length, bytes)) return;
  const message =
    'The messages that wait for proxies would exceed limits.maxHeld or limits.maxHeldBytes. Publish again once friends have visited.';
  throw new HearsayError('HEARSAY_OVERLOADED', { field: 'publish', message, value: held.length });
}
