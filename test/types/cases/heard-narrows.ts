/** Claim: `heard` may be undefined, is read-only, and has typed data only after a check of its mark. */
import type { Sign } from '../../../src/base/agent.ts';
import { marks } from './marks.fixture.ts';

export function hear(sign: Sign): unknown {
  const heard = marks.heard('/~/gossip/gossip', sign);
  if (heard.mark === 'bell') return 1; // expect: TS18048
  if (heard === undefined) return 2;
  const any = heard.data.what; // expect: TS2339
  if (heard.mark === 'rumor') return heard.data.tone; // expect: TS2339
  if (heard.mark === 'vote') return heard.by.length;
  if (heard.mark === 'length') return heard.by; // expect: TS2339
  if (heard.mark === 'gossip-unknown') return heard.data.data.what; // expect: TS18046
  heard.data = 5; // expect: TS2540
  return any;
}
