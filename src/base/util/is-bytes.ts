/**
 * Whether a value is a Uint8Array, also one of another realm: those of a frame are no `instanceof` ours, and in jsdom
 * those of Node are not.
 */
export function isBytes(value: unknown): value is Uint8Array {
  return (
    value instanceof Uint8Array ||
    (ArrayBuffer.isView(value) && Object.prototype.toString.call(value) === '[object Uint8Array]')
  );
}
