/**
 * Whether a value is a Uint8Array, including one of another realm. `instanceof` fails for the arrays of an iframe, and
 * for Node's arrays under jsdom. Sans-I/O.
 */
export function isBytes(value: unknown): value is Uint8Array {
  return (
    value instanceof Uint8Array ||
    (ArrayBuffer.isView(value) && Object.prototype.toString.call(value) === '[object Uint8Array]')
  );
}
