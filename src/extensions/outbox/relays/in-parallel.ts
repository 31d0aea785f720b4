/** Maps with at most `width` calls under way, and gives the results in order. */
export async function inParallel<One, Result>(
  all: readonly One[],
  width: number,
  map: (one: One) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  const queue = all.entries();
  const work = async (): Promise<void> => {
    for (const [at, one] of queue) results[at] = await map(one);
  };
  await Promise.all(Array.from({ length: Math.min(width, all.length) }, work));
  return results;
}
