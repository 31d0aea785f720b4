/** The failures that an app of `tabNode` outlives, and when it tries again. */
import { HearsayError, type ErrorCode } from '../base/errors.ts';
import type { CoreTabStatus } from './tab-types.ts';

const MAX_REST_TICKS = 32;
/** A next try that takes this long counts as failed: without its database, an agent may not even stop. */
const STUCK_TICKS = 5;
const PASSING: readonly ErrorCode[] = [
  'HEARSAY_CLOSED',
  'HEARSAY_LOCKED',
  'HEARSAY_NEWER_SCHEMA',
  'HEARSAY_NOT_LOADED',
  'HEARSAY_STORE_DAMAGED',
  'HEARSAY_STORE_FAILED',
  'HEARSAY_TIMEOUT',
];

/** Whether the page is at fault, and not the app's configuration or the change. */
export function isPassing(error: unknown): boolean {
  return causesOf(error).some((one) => one instanceof HearsayError && PASSING.includes(one.code));
}

/** The browser's own error, as for a chunk that did not load, becomes one that passes. */
export function startError(thrown: unknown): Error {
  if (thrown instanceof HearsayError) return thrown;
  const message = `The app could not start: ${String(thrown)}. Reload the page.`;
  return new HearsayError('HEARSAY_NOT_LOADED', { field: 'page', message, cause: thrown });
}

/** The fields of the status that say whether the browser's storage caused an error. */
export function storageFaultOf(error: unknown): Pick<CoreTabStatus, 'isStorageFull' | 'isStorageBlocked'> {
  const causes = causesOf(error);
  if (causes.some(({ name }) => name === 'QuotaExceededError')) return { isStorageFull: true };
  const isUnopened = (one: Error): boolean =>
    one instanceof HearsayError && one.code === 'HEARSAY_STORE_FAILED' && one.field === 'dir';
  return causes.some(isUnopened) ? { isStorageBlocked: true } : {};
}

/** An error for other tabs. A cloned one would lose its code. */
export type SentError = Pick<HearsayError, 'code' | 'field' | 'message' | 'value'> & {
  readonly rule?: string | undefined;
};

export function sentError(error: unknown): SentError {
  if (!(error instanceof HearsayError))
    return { code: 'HEARSAY_AGENT_FAILED', field: 'app', message: String(error), value: undefined };
  const { code, field, message, rule, value } = error;
  return {
    code,
    field,
    message,
    rule,
    value: Object(value) === value || typeof value === 'symbol' ? undefined : value,
  };
}

export function errorFrom({ code, rule, ...details }: SentError): HearsayError {
  return Object.assign(new HearsayError(code, details), { rule });
}

export class Setback {
  readonly error: Error;
  readonly #count: number;
  #restTicks: number;

  constructor(error: Error, earlier: Setback | undefined) {
    this.error = error;
    this.#count = earlier === undefined ? 1 : earlier.#count + 1;
    this.#restTicks = Math.min(2 ** (this.#count - 1), MAX_REST_TICKS);
  }

  get isRepeated(): boolean {
    return this.#count > 1;
  }

  /** A reload frees no space. */
  get needsReload(): boolean {
    const isStuck = this.isRepeated || this.#restTicks <= -STUCK_TICKS;
    return isStuck && storageFaultOf(this.error).isStorageFull !== true;
  }

  get status(): Partial<CoreTabStatus> {
    return { ...storageFaultOf(this.error), ...(this.needsReload && { needsReload: true }) };
  }

  /** @returns whether the next try is due */
  tick(): boolean {
    return (this.#restTicks -= 1) <= 0;
  }
}

function causesOf(error: unknown): Error[] {
  const causes: Error[] = [];
  for (let one = error; one instanceof Error && !causes.includes(one); one = one.cause) causes.push(one);
  return causes;
}
