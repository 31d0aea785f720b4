/** Tells the header of an edge list, and titles above it, from edges. Sans-I/O. */

/** `other` is empty for a line without two clear names, which only a title may be. */
export type Edge = readonly [one: string, other: string, line: number];

/** The most lines of titles and header, and the lines that they are compared with (our choices). */
const MAX_HEADER_LINES = 3;
const SAMPLE_LINES = 64;
const COLUMN =
  /^(source|target|src|dst|dest|destination|from|to|node|vertex|id|name|person|user|friend|follower|followee|[\s_.-])+[12ab]?$/i;

export function isColumnName(name: string): boolean {
  return name.length <= 32 && COLUMN.test(name);
}

/** A header has usual column names, or words above numeric ids, and no later line of the sample repeats them. */
export function* withoutHeader(edges: IterableIterator<Edge>): Generator<Edge> {
  const sample: Edge[] = [];
  for (let next = edges.next(); next.done !== true; next = edges.next())
    if (sample.push(next.value) === SAMPLE_LINES) break;
  const namesOf = (lines: readonly Edge[]): string[] =>
    lines.flatMap(([one, other]) => (other === '' ? [] : [one, other]));
  const isNumber = (name: string): boolean => /^\d+$/.test(name);
  const endsHeader = ([one, other]: Edge, at: number): boolean => {
    const [above, below] = [namesOf(sample.slice(0, at + 1)), namesOf(sample.slice(at + 1))];
    if (other === '' || above.some((name) => below.includes(name))) return false;
    const areColumns = [one, other].every(isColumnName);
    return areColumns || (below.length > 0 && below.every(isNumber) && !isNumber(one) && !isNumber(other));
  };
  yield* sample.slice(sample.slice(0, MAX_HEADER_LINES).findLastIndex(endsHeader) + 1);
  yield* edges;
}
