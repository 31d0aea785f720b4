/**
 * Writes a WebSocket frame (RFC 6455, 5.2) directly to the socket with one write, where the `ws` package would cork the
 * socket and write two buffers. The package still writes other frames to the same socket. With compression off it never
 * queues them, so all frames stay in order.
 */
import type { Duplex } from 'node:stream';

/** The first byte of a final binary frame, the mask bit, and the length that means 16 more bits. */
const FINAL_BINARY = 0x82;
const MASKED = 0x80;
const LONG = 126;
const MASK_BYTES = 4;
const BUFFER_BYTES: number = 64 * 1024;

/** All sockets' frames are built here. Bytes before `used` belong to pending writes, which mostly finish at once. */
let buffer = Buffer.alloc(0);
let used = 0;

/**
 * Writes a message as one binary frame.
 * @param socket must have nothing queued: each frame that waits for a slow reader keeps a whole buffer in memory
 * @param message at most half of `BUFFER_BYTES`. It is copied
 */
export function writeFrame(socket: Duplex, message: Uint8Array, isClient: boolean, onSent?: () => void): void {
  const { length } = message;
  const headerBytes = (length < LONG ? 2 : 4) + (isClient ? MASK_BYTES : 0);
  if (used + headerBytes + length > buffer.length) [buffer, used] = [Buffer.allocUnsafeSlow(BUFFER_BYTES), 0];
  const frame = buffer.subarray(used, used + headerBytes + length);
  frame[0] = FINAL_BINARY;
  frame[1] = Math.min(length, LONG) | (isClient ? MASKED : 0);
  if (length >= LONG) {
    frame[2] = length >>> 8;
    frame[3] = length;
  }
  // A client's mask is zero, see ws.ts.
  if (isClient) frame.writeInt32BE(0, headerBytes - MASK_BYTES);
  frame.set(message, headerBytes);
  socket.write(frame, onSent);
  if (socket.writableLength > 0) used += frame.length;
}
