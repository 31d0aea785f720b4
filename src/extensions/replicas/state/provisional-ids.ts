/**
 * A page's keys are converted before the log is open, and only the log knows the results of `idOf`. So the n-th call
 * returns a placeholder, which is replaced wherever the page has put it before anything is shared.
 */
const PLACEHOLDER = /hearsay-id-(\d+)_/g;

/** The data of an earlier version from which a store's copy was converted. */
export type Converted = readonly [version: number, data: unknown];

export function provisionalId(count: number): string {
  return `hearsay-id-${count}_`;
}

export function withLastingIds(json: string, ids: readonly string[]): string {
  return json.replace(PLACEHOLDER, (placeholder, count: string) => ids[Number(count)] ?? placeholder);
}
