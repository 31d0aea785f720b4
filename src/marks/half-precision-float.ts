/** Half-precision floats (IEEE 754 binary16), which the oldest supported browsers lack. Sans-I/O. */

const scratch = new DataView(new ArrayBuffer(4));

const HALF_MAX = 65_504;
const HALF_MIN_NORMAL = 2 ** -14;
/** A subnormal half-precision float is a multiple of 2^-24. */
const HALF_UNITS = 2 ** 24;
/** A mask for the last 13 fraction bits of a single-precision float, which a half-precision float lacks. */
const LOST_BITS = 0x1fff;
/** The exponent of a single is biased by 127, that of a half by 15. */
const REBIAS = (127 - 15) << 10;

/** The canonical NaN: the only one that the codec writes and accepts. */
export const HALF_NAN = 0x7e00;

/** The 16 bits of the half that equals `value`, or `undefined` if there is none. Every NaN becomes {@link HALF_NAN}. */
export function toHalf(value: number): number | undefined {
  if (Number.isNaN(value)) return HALF_NAN;
  const sign = value < 0 || Object.is(value, -0) ? 0x8000 : 0;
  const magnitude = Math.abs(value);
  if (magnitude === Infinity) return sign | 0x7c00;
  if (magnitude > HALF_MAX) return undefined;
  if (magnitude < HALF_MIN_NORMAL) {
    const units = magnitude * HALF_UNITS;
    return Number.isInteger(units) ? sign | units : undefined;
  }
  if (Math.fround(magnitude) !== magnitude) return undefined;
  scratch.setFloat32(0, magnitude);
  const single = scratch.getUint32(0);
  return (single & LOST_BITS) === 0 ? sign | ((single >>> 13) - REBIAS) : undefined;
}

export function fromHalf(bits: number): number {
  const exponent = (bits >>> 10) & 0x1f;
  const fraction = bits & 0x3ff;
  const sign = (bits & 0x8000) === 0 ? 1 : -1;
  if (exponent === 0) return (sign * fraction) / HALF_UNITS;
  if (exponent === 31) return fraction === 0 ? sign * Infinity : NaN;
  return sign * (1024 + fraction) * 2 ** (exponent - 25);
}
