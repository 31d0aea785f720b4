/** The errors that are no faults. */
import type { Computer } from './computer.ts';
import { PlantedException } from './planted-exception.ts';

/** The app's own code throws it. */
export class AppError extends Error {}

/** The manual announces it, and the call has changed nothing. */
export function isRefusal(error: unknown): boolean {
  const { code, value, cause } = error as Record<string, unknown>;
  return /HEARSAY_OVERLOADED|max(Saved|Log)Bytes|unknown-hops|unknown-labels/.test([error, code, value, cause].join());
}

/** The search has caused it. */
export function isInjected({ disk }: Computer, error: unknown): boolean {
  const { cause, code } = error as Record<string, unknown>;
  const hasDiskFailed = (disk.isFull || disk.hasFailedOnce) && code === 'HEARSAY_STORE_FAILED';
  return (cause ?? error) instanceof PlantedException || hasDiskFailed;
}

/** In the core, the app's own code or its schema can fail a message, and a config can be refused. */
export function isOfApp(error: unknown): boolean {
  const { cause, code } = error as Record<string, unknown>;
  return (cause ?? error) instanceof AppError || code === 'HEARSAY_BAD_DATA' || code === 'HEARSAY_BAD_CONFIG';
}

/** The step that has named a person judges it. */
export const isUnreachable = (error: unknown): boolean => (error as { field?: string }).field === 'audience';

/** The step that has called `reply` judges it. */
export const isBadAddress = (error: unknown): boolean => (error as { field?: string }).field === 'address';
