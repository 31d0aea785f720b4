/** A queue that takes one more element while it is not full needs this much room for a whole list. Sans-I/O. */
export function bytesBeforeLast<T>(list: readonly T[], bytesOf: (element: T) => number): number {
  return list.length < 2 ? 0 : list.slice(0, -1).reduce((sum, element) => sum + bytesOf(element), 0);
}
