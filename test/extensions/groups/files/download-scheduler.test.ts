/** Loads files over lines with a rate and a round trip, on a clock of its own. */
import { expect, test } from '@jest/globals';
import {
  CHUNK_BYTES,
  chunksOf,
  HASHES,
  lengthOf,
  type ChunkRange,
} from '../../../../src/extensions/groups/files/chunk-layout.ts';
import { DownloadScheduler } from '../../../../src/extensions/groups/files/download-scheduler.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { MinHeap } from '../../../../src/tools/sim/min-heap.ts';

const [ANN, BOB, CAT] = ['a', 'b', 'c'].map((digit) => digit.repeat(64)) as [PeerId, PeerId, PeerId];

interface Line {
  /** Bytes a second. */
  readonly rate: number;
  readonly rttMs: number;
  readonly isRelayed?: boolean;
  /** Answers of that time are lost. */
  readonly lostMs?: readonly [from: number, to: number];
  /** From then on nothing comes. */
  readonly untilMs?: number;
  readonly lacks?: boolean;
  readonly lies?: boolean;
}

let made = 0;
const fileOf = (bytes: number): string => `${String((made += 1)).padStart(64, '0')}-${bytes}`;
const GARBAGE = new Uint8Array(1);

class Network {
  readonly asked: (ChunkRange & { readonly peer: PeerId })[] = [];
  readonly kept: (readonly [file: string, chunk: number])[] = [];
  readonly blamed: PeerId[] = [];
  /** How long a chat message that leaves with an answer waits for the file, in ms. */
  readonly queuesMs: number[] = [];
  /** Questions without an answer, and the most of them at any time. */
  open = 0;
  mostOpen = 0;
  nowMs = 0;
  readonly #lines: ReadonlyMap<PeerId, Line>;
  readonly #due = new MinHeap<() => void>();
  readonly #busyUntilMs = new Map<PeerId, number>();
  #last = 0;
  readonly loading: DownloadScheduler = new DownloadScheduler({
    ask: (peer, part) => this.#ask(peer, part),
    forget: () => undefined,
    arrived: (file, chunk, pieces, from) =>
      this.after(1, () => {
        if (pieces.includes(GARBAGE)) {
          this.blamed.push(from);
          return this.loading.bad(file, chunk, from, this.nowMs);
        }
        this.kept.push([file, chunk]);
        this.loading.written(file, chunk, this.nowMs);
        if (this.loading.progress(file)?.left === 0) this.loading.end(file);
      }),
  });

  constructor(lines: Readonly<Record<string, Line>>) {
    this.#lines = new Map(Object.entries(lines) as [PeerId, Line][]);
  }

  after(delayMs: number, run: () => void): void {
    this.#due.push(this.nowMs + delayMs, run);
  }

  /** Runs until all files are here. @returns how long that took, in ms */
  run(...files: readonly string[]): number {
    const peers = [...this.#lines].map(([peer, { isRelayed = false }]) => ({ peer, isRelayed }));
    const tick = (): void => {
      this.loading.tick(this.nowMs);
      this.after(1_000, tick);
    };
    for (const file of files) this.loading.begin(file, [], this.nowMs);
    this.loading.setPeers(peers, this.nowMs);
    tick();
    while (!this.loading.isEmpty && this.nowMs < 600_000) {
      this.nowMs = this.#due.nextMs;
      this.#due.pop()!();
    }
    return this.nowMs;
  }

  #ask(peer: PeerId, part: ChunkRange): number {
    const { rate, rttMs, untilMs = Infinity, lostMs = [0, 0], lacks = false, lies = false } = this.#lines.get(peer)!;
    const number = (this.#last += 1);
    this.asked.push({ peer, ...part });
    this.open += 1;
    this.mostOpen = Math.max(this.mostOpen, this.open);
    this.after(rttMs / 2, () => {
      if (lacks) return this.after(rttMs / 2, () => this.loading.refused(number, false, this.nowMs));
      const startMs = Math.max(this.nowMs, this.#busyUntilMs.get(peer) ?? 0);
      const endMs = startMs + (1_000 * part.bytes) / rate;
      this.#busyUntilMs.set(peer, endMs);
      if (endMs > untilMs || (endMs > lostMs[0] && endMs < lostMs[1])) return;
      this.queuesMs.push(endMs - this.nowMs);
      // The first piece comes before the others.
      const firstMs = startMs + Math.min(endMs - startMs, (1_000 * 64 * 1024) / rate);
      this.after(firstMs - this.nowMs + rttMs / 2, () => this.loading.receivedPiece(number, this.nowMs));
      this.after(endMs - this.nowMs + rttMs / 2, () => {
        this.open -= 1;
        this.loading.receivedAll(number, [lies ? GARBAGE : new Uint8Array(0)], this.nowMs);
      });
    });
    return number;
  }
}

const askedBytes = ({ asked }: Network): number => asked.reduce((sum, { bytes }) => sum + bytes, 0);
const near: Line = { rate: 10e6, rttMs: 20 };

test('the hashes come first, and then each chunk once', () => {
  const file = fileOf(3 * CHUNK_BYTES + 5);
  const network = new Network({ [ANN]: near });
  network.run(file);
  expect(network.kept).toEqual([HASHES, 0, 1, 2, 3].map((chunk) => [file, chunk]));
  expect(askedBytes(network)).toBe(3 * CHUNK_BYTES + 5 + lengthOf(file, HASHES));
});

test('what is on the disk is not asked for again', () => {
  const file = fileOf(10 * CHUNK_BYTES);
  const network = new Network({ [ANN]: near });
  network.loading.begin(file, [HASHES, 0, 1, 2, 5, 6], 0);
  network.run();
  expect(network.kept.map(([, chunk]) => chunk)).toEqual([3, 4, 7, 8, 9]);
});

test('two members give a film in half the time, and of six it comes from four', () => {
  const [one, two] = [new Network({ [ANN]: near }), new Network({ [ANN]: near, [BOB]: near })];
  expect(two.run(fileOf(40e6)) / one.run(fileOf(40e6))).toBeLessThan(0.6);
  const six = new Network(Object.fromEntries(['1', '2', '3', '4', '5', '6'].map((id) => [id.repeat(64), near])));
  six.run(fileOf(40e6));
  expect(new Set(six.asked.map(({ peer }) => peer)).size).toBe(4);
});

test('when a member goes silent or has nothing, the others bring the rest', () => {
  const network = new Network({ [CAT]: { ...near, lacks: true }, [ANN]: { ...near, untilMs: 500 }, [BOB]: near });
  const file = fileOf(20e6);
  expect(network.run(file)).toBeLessThan(20_000);
  expect(network.kept.length).toBe(chunksOf(file) + 1);
  expect(network.asked.filter(({ peer }) => peer === CAT).length).toBe(1);
});

test('when the link to the only member breaks for a moment, the rest comes soon', () => {
  const network = new Network({ [ANN]: { ...near, lostMs: [500, 1_000] } });
  expect(network.run(fileOf(20e6))).toBeLessThan(14_000);
});

test('a member that sends garbage is named, and asked no more', () => {
  const network = new Network({ [ANN]: { ...near, lies: true }, [BOB]: near });
  const file = fileOf(20e6);
  network.run(file);
  expect(new Set(network.blamed)).toEqual(new Set([ANN]));
  expect(network.kept.length).toBe(chunksOf(file) + 1);
  expect(network.asked.filter(({ peer }) => peer === ANN).length).toBeLessThan(20);
});

test('a slow member does not hold up the end of a photo', () => {
  const network = new Network({ [ANN]: { rate: 128e3, rttMs: 50, isRelayed: true }, [BOB]: near });
  expect(network.run(fileOf(5e6))).toBeLessThan(1_500);
});

test('a viewer who seeks in a video gets that range at once, and the beginning later', () => {
  const file = fileOf(100 * CHUNK_BYTES);
  const network = new Network({ [ANN]: near });
  let jumpedMs = Infinity;
  network.after(300, () => {
    jumpedMs = network.kept.length;
    network.loading.read(file, 70, network.nowMs);
  });
  network.run(file);
  const order = network.kept.map(([, chunk]) => chunk);
  expect(order.indexOf(70) - jumpedMs).toBeLessThan(8);
  expect(order.indexOf(75)).toBeLessThan(order.indexOf(60));
  expect(order.length).toBe(101);
});

test('a photo that somebody waits for comes before those that load by themselves', () => {
  const [first, second, awaited] = [fileOf(5e6), fileOf(5e6), fileOf(1e6)];
  const network = new Network({ [ANN]: near });
  network.loading.hurry(awaited);
  network.run(first, second, awaited);
  const lastOf = (file: string): number => network.kept.findLastIndex(([name]) => name === file);
  expect([lastOf(awaited) < lastOf(first), lastOf(first) < lastOf(second)]).toEqual([true, true]);
});

test.each([
  ['at home', { rate: 10e6, rttMs: 5 }, 0.8, 80],
  ['far away', { rate: 5e6, rttMs: 200 }, 0.7, 150],
  ['with a slow upload', { rate: 125e3, rttMs: 50 }, 0.8, 150],
  ['over a friend who carries', { rate: 128 * 1024, rttMs: 20, isRelayed: true }, 0.8, 200],
] as const)('%s, a film uses the line, and chat beside it hardly waits', (_where, line, share, waitMs) => {
  const size = line.rate * 30;
  const network = new Network({ [ANN]: line });
  const tookMs = network.run(fileOf(size));
  const queuesMs = network.queuesMs.sort((a, b) => a - b);
  expect((1_000 * size) / line.rate / tookMs).toBeGreaterThan(share);
  expect(queuesMs[Math.floor(queuesMs.length * 0.95)]).toBeLessThan(waitMs);
});

test('thousands of photos do not ask more at once than a node answers', () => {
  const network = new Network({ [ANN]: near });
  network.run(...Array.from({ length: 2_000 }, () => fileOf(100_000)));
  expect([network.kept.length, network.mostOpen < 600]).toEqual([4_000, true]);
});

test('a chunk that arrived before somebody stopped the file does not count for the next try', () => {
  const file = fileOf(CHUNK_BYTES);
  const loading = new DownloadScheduler({ ask: () => 1, forget: () => undefined, arrived: () => undefined });
  loading.begin(file, [], 0);
  loading.setPeers([{ peer: ANN, isRelayed: false }], 0);
  loading.receivedAll(1, [], 0);
  loading.end(file);
  loading.begin(file, [], 0);
  loading.written(file, HASHES, 0);
  expect(loading.has(file, HASHES)).toBe(false);
});

test('a member who does not know this device yet is asked again after a second, and then less and less often', () => {
  const askedMs: number[] = [];
  let nowMs = 0;
  const loading = new DownloadScheduler({
    ask: () => askedMs.push(nowMs),
    forget: () => undefined,
    arrived: () => undefined,
  });
  loading.setPeers([{ peer: 'a'.repeat(64) as PeerId, isRelayed: false }], nowMs);
  loading.begin(`${'0'.repeat(64)}-10`, [], nowMs);
  for (; nowMs < 70_000; loading.tick((nowMs += 1_000))) loading.refused(askedMs.length, false, nowMs, true);
  expect(askedMs.map((ms) => ms / 1_000)).toEqual([0, 1, 2, 4, 8, 16, 32, 62]);
});
