import { expect, test } from '@jest/globals';
import {
  encodeLinkState,
  LINK_STATE,
  shortIdOf,
  VALUE,
  type MemberRecord,
} from '../../../src/wrapper/room/member-record.ts';
import { MAX_MEMBERS } from '../../../src/wrapper/room/roster.ts';
import { idOf, RosterNetwork, signatureOf } from './roster-network.ts';

/** Nodes 0 to `count - 1` in a line, each with its number as its value. */
function line(count: number): RosterNetwork {
  const network = new RosterNetwork(count);
  for (let at = 0; at < count; at += 1) network.present(at, at);
  for (let at = 1; at < count; at += 1) network.link(at - 1, at);
  network.settle(3_000);
  return network;
}

function value(number: number, count: number, data: number, epoch = 1): MemberRecord {
  const id = idOf(number);
  return { id, kind: VALUE, epoch, count, body: Uint8Array.of(data), signature: signatureOf(id) };
}

function linkState(number: number, links: readonly number[]): MemberRecord {
  const body = encodeLinkState({ links: new Set(links.map(idOf).map(shortIdOf)), address: new Uint8Array(1) });
  return { ...value(number, 1, 0), kind: LINK_STATE, body };
}

/** Node 0, with a neighbour 1 whose records the test writes. */
function withNeighbour() {
  const network = new RosterNetwork(1);
  const [node] = network.nodes;
  node!.roster.addReader(idOf(1));
  const bring = (...records: MemberRecord[]): void => {
    node!.roster.receive(idOf(1), records);
    node!.review(network.nowMs);
  };
  return { network, node: node!, bring };
}

test('a quiet room costs no signature checks', () => {
  const network = line(4);
  const checks = network.nodes.map((node) => node.checks);
  network.settle(3_600_000);
  expect([network.nodes.map((node) => node.checks), network.listAt(0)]).toEqual([checks, ['1=1', '2=2', '3=3']]);
});

test('all members behind a broken link stay listed for five seconds, and then leave', () => {
  const network = line(4);
  network.cut(1, 2);
  network.settle(4_999);
  expect(network.listAt(0)).toEqual(['1=1', '2=2', '3=3']);
  network.settle(1);
  expect(network.listAt(0)).toEqual(['1=1']);
});

test('members return with their values after a long partition', () => {
  const network = line(4);
  network.cut(1, 2);
  network.settle(120_000);
  network.link(1, 2);
  network.settle(2_000);
  expect(network.listAt(0)).toEqual(['1=1', '2=2', '3=3']);
});

test('a member who starts again without a value is no longer listed', () => {
  const network = line(3);
  network.restart(2, false);
  network.link(1, 2);
  network.settle(8_000);
  expect(network.listAt(0)).toEqual(['1=1']);
});

test('a restored member learns of its later epoch through neighbours who are new to the room', () => {
  const network = new RosterNetwork(4);
  for (let start = 0; start < 3; start += 1) network.restart(3, false);
  network.present(3, 7);
  network.link(0, 3);
  network.settle(2_000);
  network.restart(3, true);
  network.present(3, 8);
  for (let at = 0; at < 3; at += 1) network.link(at, at + 1);
  network.settle(8_000);
  expect(network.listAt(0)).toEqual(['3=8']);
});

test('a link counts only if both ends name it', () => {
  const { network, bring } = withNeighbour();
  bring(linkState(1, [0, 2, 3]), linkState(2, [1]), value(2, 2, 22), linkState(3, []), value(3, 2, 33));
  expect(network.listAt(0)).toEqual(['2=22']);
});

test('a source that forges a record is dropped, with all that it has sent behind it', () => {
  const { network, node, bring } = withNeighbour();
  bring({ ...linkState(2, [1]), signature: signatureOf(idOf(1)) }, linkState(1, [0, 2]), value(1, 2, 11));
  expect([network.listAt(0), node.told, node.checks]).toEqual([[], ['forged by 1'], 1]);
});

test('an author who sends too fast costs 40 checks a second, and its last value still arrives', () => {
  const { network, node, bring } = withNeighbour();
  bring(linkState(1, [0]));
  for (let count = 1; count <= 5_000; count += 1) {
    bring(value(1, count, count % 251));
    network.wait(1);
  }
  network.wait(25);
  expect(network.listAt(0)).toEqual([`1=${5_000 % 251}`]);
  expect(node.checks).toBeLessThanOrEqual(40 * 6 + 2);
});

test('records that nobody reaches give way to a member, and are not forwarded', () => {
  const { network, node, bring } = withNeighbour();
  node.roster.addReader(idOf(9_999));
  bring(linkState(1, [0, 2]));
  bring(...Array.from({ length: MAX_MEMBERS }, (_, at) => linkState(100 + at, [])));
  bring(linkState(2, [1]), value(2, 2, 22));
  expect([network.listAt(0), node.told]).toEqual([['2=22'], []]);
  expect(new Set(node.roster.takeNews(idOf(9_999)).map(({ id }) => id))).toEqual(new Set([0, 1, 2].map(idOf)));
});

test('a full roster keeps its members, and reports the one that finds no room', () => {
  const { node, bring } = withNeighbour();
  for (let number = 1; number < MAX_MEMBERS; number += 1) bring(linkState(number, [number - 1, number + 1]));
  expect(node.told).toEqual([]);
  bring(linkState(MAX_MEMBERS, [MAX_MEMBERS - 1]));
  expect(node.told).toEqual(['full']);
});

test('the gap between own values grows with the number of members who change theirs', () => {
  const signedIn = (movers: number): number => {
    const network = new RosterNetwork(movers);
    for (let at = 1; at < movers; at += 1) network.link(0, at);
    const seen = new Set<string | undefined>();
    for (let tick = 0; tick < 200; tick += 1) {
      for (let at = 0; at < movers; at += 1) network.present(at, tick);
      network.settle(10);
      if (tick >= 100) seen.add(network.listAt(1)[0]);
    }
    return seen.size;
  };
  expect([signedIn(2), signedIn(10)]).toEqual([21, 11]);
});
