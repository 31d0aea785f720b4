/** Receipts in frames of rumors, and the offers that they cancel. Without a network: the test carries the frames. */
import { expect, test } from '@jest/globals';
import { RumorFrameReader, RumorFrameWriter } from '../../../../src/runtime/exchange/rumor-frame-format.ts';
import { readHex, type PeerId } from '../../../../src/base/ids.ts';
import { DELIVERED, deliveredBody, RECEIPT } from '../../../../src/extensions/groups/broadcast/receipt-records.ts';
import { Flooder } from '../../../../src/extensions/groups/broadcast/flooder.ts';

const KINDS = ['', 'rumor', 'offer', 'lost', 'want', 'ack', 'receipt', 'delivered'];
const [A, B, C] = ['a', 'b', 'c'].map((digit) => digit.repeat(64) as PeerId) as [PeerId, PeerId, PeerId];
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (from: Uint8Array): string => new TextDecoder().decode(from);
const idOf = (message: string): Uint8Array => bytes(message.padEnd(16, '.'));

/** Three linked members who have heard each other. Each answers a message of its author with a receipt. */
class Triangle {
  nowMs = 1_000_000;
  /** As "ab: rumor receipt", from a to b. */
  readonly frames: string[] = [];
  /** As "a got 'one' from b". */
  readonly receipts: string[] = [];
  readonly heard: string[] = [];
  /** Directions that lose every frame, such as "ac". */
  readonly dead = new Set<string>();
  readonly cores = new Map<PeerId, Flooder>();
  readonly #line: (() => void)[] = [];

  /** @param without a member that cannot read receipts */
  constructor(without?: PeerId) {
    for (const id of [A, B, C]) this.cores.set(id, this.#core(id, id !== without));
    for (const [id, core] of this.cores)
      for (const peer of this.cores.keys()) {
        if (peer === id) continue;
        core.setSubscriber(peer, true);
        core.setSubscribedTo(peer, true);
      }
    for (const id of this.cores.keys()) this.say(id, `${id[0]}`, 5_000);
    for (const list of [this.frames, this.receipts, this.heard]) list.length = 0;
  }

  say(by: PeerId, message: string, thenMs: number): void {
    this.cores.get(by)!.publish(idOf(message), bytes(message), 14);
    this.pass(thenMs);
  }

  pass(ms: number): void {
    const untilMs = this.nowMs + ms;
    for (;;) {
      const dueMs = this.nowMs + Math.min(...[...this.cores.values()].map((core) => core.serve(this.nowMs)));
      if (this.#line.length > 0) for (const deliver of this.#line.splice(0)) deliver();
      else if (dueMs > untilMs) return void (this.nowMs = untilMs);
      else this.nowMs = Math.max(dueMs, this.nowMs + 1);
    }
  }

  #core(id: PeerId, readsReceipts: boolean): Flooder {
    const send = (to: PeerId, frame: Uint8Array, deliver: (there: Flooder, copy: Uint8Array) => void): true => {
      const [copy, reader, kinds, way] = [frame.slice(), new RumorFrameReader(), [] as string[], `${id[0]}${to[0]}`];
      for (reader.open(copy); reader.next(DELIVERED);) kinds.push(KINDS[reader.kind]!);
      this.frames.push(`${way}: ${kinds.join(' ')}`);
      if (!this.dead.has(way)) this.#line.push(() => deliver(this.cores.get(to)!, copy));
      return true;
    };
    const core: Flooder = new Flooder({
      read: (_id, body, from, hops) => {
        const message = text(body);
        this.heard.push(`${id[0]}: ${message}`);
        // As after a commit.
        if (hops === 14) this.#line.push(() => core.sendReceipt(from, bytes(message), this.nowMs));
        return true;
      },
      ...(readsReceipts && {
        readReceipt: (from, content) => void this.receipts.push(`${id[0]} got '${text(content)}' from ${from[0]}`),
      }),
      send: (to, frame) => send(to, frame, (there, copy) => there.receive(id, copy, this.nowMs)),
      reply: (to, frame) => send(to, frame, (there, copy) => there.receiveReply(id, copy)),
    });
    return core;
  }
}

test('a lone message is confirmed at once, and after that nobody offers it or waits for a timer', () => {
  const world = new Triangle();
  world.say(A, 'one', 0);
  expect(world.receipts).toEqual(["a got 'one' from b", "a got 'one' from c"]);
  expect([...world.cores.values()].map((core) => core.serve(world.nowMs))).toEqual([Infinity, Infinity, Infinity]);
  expect(world.frames).toEqual([
    ...['ab: rumor', 'ac: rumor'],
    ...['ba: receipt', 'ca: receipt'],
    ...['ab: delivered', 'ac: delivered'],
  ]);
});

test('a member whose link to the author loses everything gets the message from a relay after a second', () => {
  const world = new Triangle();
  world.dead.add('ac');
  world.say(A, 'one', 999);
  expect(world.heard).toEqual(['b: one']);
  world.pass(1);
  expect(world.heard).toEqual(['b: one', 'c: one']);
});

test('a Delivered of anybody but the author cancels no offer', () => {
  const world = new Triangle();
  world.dead.add('ac');
  world.say(A, 'one', 0);
  const writer = new RumorFrameWriter();
  writer.other(DELIVERED, deliveredBody(readHex(idOf('one'), 0, 16), [B, C]));
  world.cores.get(B)!.receive(C, writer.take(), world.nowMs);
  world.pass(1_000);
  expect(world.heard).toContain('c: one');
});

test('in a busy topic, the latest receipt rides on the next frame to the author', () => {
  const world = new Triangle();
  world.say(A, 'one', 100);
  world.frames.length = world.receipts.length = 0;
  world.say(A, 'two', 100);
  world.say(A, 'three', 100);
  world.say(B, 'answer', 0);
  expect(world.frames.filter((frame) => frame.startsWith('ba'))).toEqual(['ba: rumor receipt']);
  expect(world.receipts).toContain("a got 'three' from b");
  expect(world.receipts).not.toContain("a got 'two' from b");
});

test('a receipt without a frame to ride on leaves after half a second, or when it is hurried', () => {
  const world = new Triangle();
  world.say(A, 'one', 100);
  world.receipts.length = 0;
  world.say(A, 'two', 499);
  expect(world.receipts).toEqual([]);
  world.cores.get(B)!.hurryReceipts();
  world.pass(0);
  expect(world.receipts).toEqual(["a got 'two' from b"]);
  world.pass(1);
  expect(world.receipts).toEqual(["a got 'two' from b", "a got 'two' from c"]);
});

test('a member that has not said that it reads the new records gets none, and still gets offers', () => {
  const world = new Triangle(C);
  expect(world.cores.get(A)!.sendReceipt(C, bytes('any'), world.nowMs)).toBe(false);
  world.say(A, 'one', 5_000);
  expect(world.frames.filter((frame) => frame[1] === 'c')).toEqual(['ac: rumor', 'bc: offer']);
});

test('a new subscription has to say again that it reads receipts', () => {
  const core = new Triangle().cores.get(A)!;
  core.setSubscriber(B, true);
  expect(core.sendReceipt(B, bytes('any'), 0)).toBe(false);
});

test('a Receipt that is shorter than an id is a malformed frame', () => {
  const writer = new RumorFrameWriter();
  writer.other(RECEIPT, new Uint8Array(15));
  expect(() => new Triangle().cores.get(A)!.receive(B, writer.take(), 0)).toThrow(RangeError);
});
