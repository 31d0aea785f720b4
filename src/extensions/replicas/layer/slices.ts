/** Long computations as generators, which run either at once or in slices between other tasks. */

/** Yields its cost since the last yield, in bytes of calls. */
export type Work<Result> = Generator<number, Result, undefined>;

/** The cost after which other tasks get their turn (our choice: some 10 ms). */
export const SLICE_BYTES = 65_536;
/** The signature and the fields around a call's text. */
export const CALL_OVERHEAD_BYTES = 512;

export function atOnce<Result>(work: Work<Result>): Result {
  let next = work.next();
  while (next.done !== true) next = work.next();
  return next.value;
}

export async function inSlices<Result>(work: Work<Result>, port: { pause(): Promise<void> }): Promise<Result> {
  for (;;) {
    await port.pause();
    for (let spent = 0; spent < SLICE_BYTES;) {
      const next = work.next();
      if (next.done === true) return next.value;
      spent += next.value;
    }
  }
}
