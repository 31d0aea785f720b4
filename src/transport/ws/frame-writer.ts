/**
 * Writes a WebSocket frame (RFC 6455, 5.2) directly to the socket with one write, where the `ws` package would cork the
 * socket and write two buffers. The package still writes other frames to the same socket. With compression off it never
 * queues them, so all frames stay in order.
 */
import type { Duplex } from 'node:stream';

/**
 * Constants of the frame header (RFC 6455, 5.2): the first byte of a final binary frame, the mask bit, and the length
 * value 126, which says that a 16-bit length follows.
 */
const FINAL_BINARY = 0x82;
const MASKED = 0x80;
const LONG = 126;
const MASK_BYTES = 4;
const BUFFER_BYTES: number = 64 * 1024;

/**
 * The buffer in which all sockets' frames are built. Bytes before the offset `used` belong to writes that are still
 * pending. The operating system mostly takes a frame at once, and then its space is reused.
 */
let buffer = Buffer.alloc(0);
let used = 0;

/**
 * Writes a message as one binary WebSocket frame.
 * @param socket must have no unsent data, so that frames do not pile up behind a slow reader. Each frame is a slice of
 *   a large buffer that all sockets share, and an unsent frame keeps that whole buffer from being garbage-collected
 * @param message is copied into the shared buffer, and may be at most half as long as that buffer (`BUFFER_BYTES`)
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
  // A WebSocket client must mask its frames, but a zero mask leaves the payload as it is. Random masks keep an attacker
  // from choosing the bytes on the wire, which encryption already prevents here (see `noMask` in ws.ts).
  if (isClient) frame.writeInt32BE(0, headerBytes - MASK_BYTES);
  frame.set(message, headerBytes);
  socket.write(frame, onSent);
  if (socket.writableLength > 0) used += frame.length;
}
