import { expect, test } from '@jest/globals';
import { PeerProgress } from '../../../src/runtime/exchange/peer.ts';
import { OFFER, RumorFrameReader, RumorFrameWriter } from '../../../src/runtime/exchange/rumor-frame-format.ts';
import { WantedRumors } from '../../../src/runtime/exchange/wanted-rumors.ts';
import { idOf } from './support/pair.ts';

test('a peer that has lost a rumor is not asked again, and the request ends with the last Offer', () => {
  const [writer, offer, rumors] = [new RumorFrameWriter(), new RumorFrameReader(), new WantedRumors()];
  writer.head(OFFER, 0, 10_000, idOf('large'));
  offer.open(writer.take());
  offer.next();
  const [ann, bob] = [new PeerProgress('ann', 0, 0), new PeerProgress('bob', 1, 0)];
  const wanted = rumors.offered(ann, offer, 0);
  rumors.request(wanted, 0);
  rumors.request(rumors.offered(bob, offer, 0), 0);
  const asked = () => [ann, bob].map(({ receiving }) => receiving.asks.length);
  expect(asked()).toEqual([1, 0]);
  rumors.lost(ann, wanted, 0);
  expect(asked()).toEqual([1, 1]);
  rumors.lost(bob, wanted, 0);
  expect([wanted.number, rumors.find(offer)]).toEqual([0, undefined]);
});
