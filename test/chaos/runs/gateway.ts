/** Stands before a node, as the proxy of a hosting company does: hands on what both sides send, late or not at all. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

export interface GatewayOptions {
  /** How long bytes take, in each direction. @defaultValue 0 */
  readonly delayMs?: number;
  /** Cuts a connection with a longer WebSocket frame. @defaultValue no limit */
  readonly maxFrameBytes?: number;
}

export interface Gateway {
  /** Where others reach the node. */
  readonly address: string;
  /** Where the node has to listen. */
  readonly port: number;
  close(): void;
}

const HOST = '127.0.0.1';

export async function startGateway({ delayMs = 0, maxFrameBytes = Infinity }: GatewayOptions): Promise<Gateway> {
  // The port of a server that has closed is free.
  const place = await listen(createServer());
  const port = portOf(place);
  const server = await listen(
    createServer((visitor) => {
      const node = connect(port, HOST);
      pass(visitor, node, delayMs, maxFrameBytes);
      pass(node, visitor, delayMs, maxFrameBytes);
    }),
  );
  place.close();
  await once(place, 'close');
  return { address: `ws://${HOST}:${portOf(server)}`, port, close: () => server.close() };
}

function pass(from: Socket, to: Socket, delayMs: number, maxFrameBytes: number): void {
  const fits = frameCheck(maxFrameBytes);
  from.on('data', (data: Buffer) => {
    if (!fits(data)) return void from.destroy();
    setTimeout(() => to.writable && to.write(data), delayMs);
  });
  // The close event follows.
  from.on('error', () => undefined);
  from.on('close', () => setTimeout(() => to.destroy(), delayMs));
}

/** Reads one direction of a WebSocket, in any portions. The result says whether all frames so far are short enough. */
function frameCheck(maxFrameBytes: number): (data: Buffer) => boolean {
  let rest = Buffer.alloc(0);
  let isHttp = true;
  return (data) => {
    rest = Buffer.concat([rest, data]);
    if (isHttp) {
      const end = rest.indexOf('\r\n\r\n');
      if (end < 0) return true;
      rest = rest.subarray(end + 4);
      isHttp = false;
    }
    for (let bytes = frameBytes(rest); bytes !== undefined; bytes = frameBytes(rest)) {
      if (bytes > maxFrameBytes) return false;
      if (rest.length < bytes) return true;
      rest = rest.subarray(bytes);
    }
    return true;
  };
}

/** The length of a frame with its head (RFC 6455, 5.2), or undefined if too little of the head is there. */
function frameBytes(frame: Buffer): number | undefined {
  if (frame.length < 2) return undefined;
  const short = frame[1]! & 0x7f;
  const lengthBytes = short === 126 ? 2 : short === 127 ? 8 : 0;
  const headBytes = 2 + lengthBytes + (frame[1]! & 0x80 ? 4 : 0);
  if (frame.length < headBytes) return undefined;
  if (lengthBytes === 0) return headBytes + short;
  return headBytes + (lengthBytes === 2 ? frame.readUInt16BE(2) : Number(frame.readBigUInt64BE(2)));
}

async function listen(server: Server): Promise<Server> {
  server.listen(0, HOST);
  await once(server, 'listening');
  return server;
}

function portOf(server: Server): number {
  return (server.address() as AddressInfo).port;
}
