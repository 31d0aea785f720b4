/**
 * The harness of the transport compliance suite: opens and cleans up connections, polls with deadlines, records events.
 */
import { AssertionError, ok } from 'node:assert/strict';
import { HearsayError, type ErrorCode } from '../../base/errors.ts';
import { parseAddress } from '../../transport/address/address.ts';
import { MAX_MESSAGE_BYTES, type Connection, type Listening, type Transport } from '../../transport/transport.ts';

/**
 * The transport that one test case of the compliance suite runs on. Make a new one for each case.
 * @category Networks
 */
export interface TransportUnderTest {
  /** The implementation to test. */
  readonly transport: Transport;
  /** Returns a free address to listen on at each call, such as one with port 0 or a new name. */
  listenAddress(): string;
  /**
   * How long a test case waits for an expected result, such as the arrival of a message, before it fails, in ms.
   * @defaultValue 60,000 (enough for a slow machine under load)
   */
  readonly patienceMs?: number;
  /** Releases the transport's resources. The test case calls it once at its end, even after a failure. */
  dispose(): Promise<void>;
}

/** One requirement of a transport, as a test. @category Networks */
export interface ComplianceCase {
  /** The requirement, as a title for a test. */
  readonly name: string;
  /** Runs the case on a new transport from `make`. @throws Error saying what was expected and what happened */
  run(make: () => Promise<TransportUnderTest>): Promise<void>;
}

/** The two ends of one connection. */
export interface ConnectionPair {
  readonly near: Connection;
  readonly far: Connection;
}

export interface CaseTools {
  readonly transport: Transport;
  listen(address?: string): Promise<Listening>;
  /** Returns the listen address that yields this listener's address again. */
  again(listening: Listening): string;
  dial(address: string): Promise<Connection>;
  /** Dials a listener made by `listen`, and returns both ends of the new connection. */
  connect(listening: Listening, signal?: AbortSignal): Promise<ConnectionPair>;
  /** Polls until `condition` holds, or fails the test case with "Expected <what>; it did not happen." */
  until(condition: () => boolean, what: string): Promise<void>;
  /** Waits for an attempt to fail with `code`, and returns the error. `what` names the attempt. */
  rejects(attempt: Promise<unknown>, code: ErrorCode, what: string): Promise<HearsayError>;
  /** Waits some event-loop turns, so that an unwanted event has time to happen. */
  turns(): Promise<void>;
}

/** The number of event-loop turns within which an unwanted event would occur. Closing a connection takes a handful. */
const TURNS = 50;
const DEFAULT_PATIENCE_MS = 60_000;
/** A connection must buffer within this many messages: 32 MiB, more than a kernel takes (Linux: 4 + 6 MiB). */
const MAX_FILL_MESSAGES = 512;

/** Builds a test case whose body opens its own connections. The harness closes them afterwards. */
export function complianceCase(name: string, body: (tools: CaseTools) => Promise<void>): ComplianceCase {
  return {
    name,
    run: async (make) => {
      const subject = await make();
      const opened: Connection[] = [];
      const listenings: Listening[] = [];
      try {
        await body(toolsFor(subject, opened, listenings));
      } finally {
        for (const connection of opened) connection.terminate();
        await Promise.all(listenings.map((listening) => listening.close()));
        await subject.dispose();
      }
    },
  };
}

/** Builds a test case whose body gets both ends of an open connection, neither of which has event handlers yet. */
export function connectionCase(
  name: string,
  body: (tools: CaseTools & ConnectionPair) => Promise<void>,
): ComplianceCase {
  return complianceCase(name, async (tools) => body({ ...tools, ...(await tools.connect(await tools.listen())) }));
}

function toolsFor(tested: TransportUnderTest, opened: Connection[], listenings: Listening[]): CaseTools {
  const { transport, patienceMs } = tested;
  const accepted = new Map<Listening, Connection[]>();
  const given = new Map<Listening, string>();
  const { until, settled } = withDeadline(patienceMs ?? DEFAULT_PATIENCE_MS);
  return {
    transport,
    until,
    listen: async (address = tested.listenAddress()) => {
      const far: Connection[] = [];
      const onConnection = (connection: Connection): void => {
        far.push(connection);
        opened.push(connection);
      };
      const listening = await settled(transport.listen(address, onConnection), `listen to succeed on ${address}`);
      accepted.set(listening, far);
      given.set(listening, address);
      listenings.push(listening);
      return listening;
    },
    again: (listening) => {
      const address = given.get(listening) ?? '';
      // The dial address may differ from the listen address, as with a relay. Only a port of 0 has to be replaced.
      return parseAddress(address).port === 0 ? listening.address : address;
    },
    dial: (address) => transport.dial(address, new AbortController().signal),
    connect: async (listening, signal = new AbortController().signal) => {
      const far = accepted.get(listening) ?? [];
      const before = far.length;
      const near = await settled(transport.dial(listening.address, signal), `dialling ${listening.address} to succeed`);
      opened.push(near);
      await until(() => far.length > before, 'the listener to get the connection');
      return { near, far: far[before] as Connection };
    },
    rejects: async (attempt, code, what) => {
      const outcome: unknown = await settled(attempt, `${what} to fail with ${code}`).then(
        () => 'success',
        (error: unknown) => error,
      );
      if (outcome instanceof AssertionError) throw outcome;
      ok(
        outcome instanceof HearsayError && outcome.code === code,
        `Expected ${what} to fail with ${code}, got ${codeOf(outcome)}.`,
      );
      return outcome;
    },
    turns: async () => {
      for (let i = 0; i < TURNS; i += 1) await turn();
    },
  };
}

function codeOf(outcome: unknown): string {
  return outcome instanceof HearsayError ? outcome.code : String(outcome);
}

/** Builds the functions that wait with a deadline. They poll, because a transport does not signal an empty buffer. */
function withDeadline(patienceMs: number): {
  until: CaseTools['until'];
  settled: <T>(promise: Promise<T>, what: string) => Promise<T>;
} {
  const until: CaseTools['until'] = async (condition, what) => {
    const deadline = performance.now() + patienceMs;
    while (!condition()) {
      ok(performance.now() < deadline, `Expected ${what}; it did not happen.`);
      // Sleep between polls. A busy loop would take the CPU from whichever process has to make the condition true.
      await new Promise((resolve) => setTimeout(resolve, 1));
    }
  };
  const settled = async <T>(promise: Promise<T>, what: string): Promise<T> => {
    let isSettled = false;
    const settle = (): void => void (isSettled = true);
    promise.then(settle, settle);
    await until(() => isSettled, what);
    return promise;
  };
  return { until, settled };
}

function turn(): Promise<void> {
  return new Promise((resolve) => void setImmediate(resolve));
}

/** Lists both directions of a connection as pairs of sender and receiver. */
export function bothWays(near: Connection, far: Connection): (readonly [from: Connection, to: Connection])[] {
  return [
    [near, far],
    [far, near],
  ];
}

export interface Recorder {
  readonly messages: Uint8Array[];
  readonly closes: string[];
  /** The number of messages that arrived after `onClose`. A compliant transport delivers none. */
  late: number;
}

export function record(connection: Connection, onMessage?: (recorder: Recorder) => unknown): Recorder {
  const recorder: Recorder = { messages: [], closes: [], late: 0 };
  connection.listen({
    onMessage: (message) => {
      if (recorder.closes.length > 0) recorder.late += 1;
      recorder.messages.push(message);
      onMessage?.(recorder);
    },
    onClose: (reason) => recorder.closes.push(reason),
  });
  return recorder;
}

/** Sends large messages until one stays buffered for some turns, and then 16 more. Returns how many. */
export async function fill(
  connection: Connection,
  message: (i: number) => Uint8Array,
  turns: CaseTools['turns'],
): Promise<number> {
  let sent = 0;
  const send = (): void => connection.send(message(sent++));
  while (connection.bufferedBytes < MAX_MESSAGE_BYTES) {
    while (connection.bufferedBytes < MAX_MESSAGE_BYTES) {
      ok(sent < MAX_FILL_MESSAGES, 'bufferedBytes stays low whatever is sent.');
      send();
    }
    await turns();
  }
  for (let i = 0; i < 16; i += 1) send();
  return sent;
}

export function numbered(i: number, length = 4): Uint8Array {
  const message = new Uint8Array(length);
  new DataView(message.buffer).setUint32(0, i);
  return message;
}

export function numberOf(message: Uint8Array): number {
  return new DataView(message.buffer, message.byteOffset).getUint32(0);
}

/** Checks that a message arrived, and is a Uint8Array as `Connection` requires. */
export function bytesOf(message: Uint8Array | undefined): Uint8Array {
  ok(message instanceof Uint8Array, 'A message is a Uint8Array.');
  return message;
}
