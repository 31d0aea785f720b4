/** The subset of Node's Buffer that hearsay uses, for browsers. The package `buffer` is 25 KB when minified. */
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js';

type Encoding = 'base64' | 'hex' | 'latin1' | 'utf16le' | 'utf8';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
/** Code units per call of `String.fromCharCode`. Too many arguments overflow the stack. */
const MAX_ARGUMENTS = 4_096;

class BrowserBuffer extends Uint8Array {
  override toString(encoding: Encoding = 'utf8'): string {
    if (encoding === 'utf8') return decoder.decode(this);
    if (encoding === 'hex') return bytesToHex(this);
    if (encoding === 'utf16le') return textOf(new Uint16Array(Uint8Array.from(this).buffer, 0, this.length >> 1));
    return encoding === 'latin1' ? textOf(this) : btoa(textOf(this));
  }

  writeUInt32BE(value: number, offset: number): number {
    new DataView(this.buffer, this.byteOffset, this.length).setUint32(offset, value);
    return offset + 4;
  }
}

export interface Buffer extends Uint8Array {
  subarray(start?: number, end?: number): Buffer;
  toString(encoding?: Encoding): string;
  writeUInt32BE(value: number, offset: number): number;
}

export const Buffer = {
  allocUnsafe: (length: number) => new BrowserBuffer(length),
  byteLength: (text: string) => encoder.encode(text).length,
  concat(parts: readonly Uint8Array[]) {
    const all = new BrowserBuffer(parts.reduce((sum, { length }) => sum + length, 0));
    let at = 0;
    for (const part of parts) {
      all.set(part, at);
      at += part.length;
    }
    return all;
  },
  from(given: string | Uint8Array | ArrayBuffer, how?: Encoding | number, length?: number) {
    if (typeof given === 'string') return new BrowserBuffer(bytesOf(given, how as Encoding | undefined));
    return typeof how === 'number'
      ? new BrowserBuffer(given as ArrayBuffer, how, length)
      : new BrowserBuffer(given as never);
  },
} as unknown as {
  allocUnsafe(length: number): Buffer;
  byteLength(text: string): number;
  concat(parts: readonly Uint8Array[]): Buffer;
  from(text: string, encoding?: Encoding): Buffer;
  from(bytes: Uint8Array): Buffer;
  from(memory: ArrayBufferLike, offset: number, length: number): Buffer;
};

function textOf(units: Uint8Array | Uint16Array): string {
  let text = '';
  for (let at = 0; at < units.length; at += MAX_ARGUMENTS)
    text += String.fromCharCode.apply(undefined, units.subarray(at, at + MAX_ARGUMENTS) as unknown as number[]);
  return text;
}

/**
 * Decodes text to bytes. Never throws, as in Node: hex ends at the first invalid pair, and base64 skips bad characters.
 */
function bytesOf(text: string, encoding: Encoding = 'utf8'): ArrayLike<number> {
  if (encoding === 'utf8') return encoder.encode(text);
  if (encoding === 'utf16le') return new Uint8Array(Uint16Array.from(unitsOf(text)).buffer);
  if (encoding === 'latin1') return Uint8Array.from(unitsOf(text));
  if (encoding === 'hex') return hexToBytes(text.slice(0, text.search(/[^0-9a-f]|$/i) & ~1));
  const digits = text
    .split('=')[0]!
    .replaceAll('-', '+')
    .replaceAll('_', '/')
    .replace(/[^A-Za-z0-9+/]/g, '');
  return unitsOf(atob(digits.length % 4 === 1 ? digits.slice(0, -1) : digits));
}

function unitsOf(text: string): number[] {
  return Array.from({ length: text.length }, (_, i) => text.charCodeAt(i));
}
