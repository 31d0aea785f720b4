/**
 * The runs of a string's ids as text, in about three characters each. A run has three numbers: the index of its name,
 * the distance from the end of the run before, and its length. Each is zigzag-coded, in digits of five bits.
 */

const BASE = 32;
/** The codes of a number's last digit 0, and of any other. JSON escapes none of the 32 characters from either on. */
const LAST = 0x30;
const MORE = 0x5d;

/** @param runs as in `SavedIds` */
export function packRuns(runs: readonly number[]): string {
  const codes: number[] = [];
  const write = (number: number): void => {
    let rest = number < 0 ? -2 * number - 1 : 2 * number;
    for (; rest >= BASE; rest = Math.floor(rest / BASE)) codes.push(MORE + (rest % BASE));
    codes.push(LAST + rest);
  };
  let from = 0;
  let end = 0;
  for (const [at, number] of runs.entries()) {
    write(at % 3 === 1 ? number - end : number);
    if (at % 3 === 1) from = number;
    if (at % 3 === 2) end = from + Math.abs(number);
  }
  return new TextDecoder().decode(new Uint8Array(codes));
}

export function unpackRuns(text: string): number[] {
  const runs: number[] = [];
  let from = 0;
  let end = 0;
  for (let at = 0; at < text.length; at += 1) {
    let zigzag = 0;
    let weight = 1;
    for (; text.charCodeAt(at) >= MORE; at += 1, weight *= BASE) zigzag += weight * (text.charCodeAt(at) - MORE);
    zigzag += weight * (text.charCodeAt(at) - LAST);
    const number = zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2;
    const field = runs.length % 3;
    if (field === 1) from = end + number;
    if (field === 2) end = from + Math.abs(number);
    runs.push(field === 1 ? from : number);
  }
  return runs;
}
