/** Why an excuse is allowed. A sentence in the manual is no report, so a documented loss can still be a fault. */
import type { Ledger } from './ledger.ts';

export interface Classified {
  /**
   * - `inherent`: no design could keep the promise, as when the only copy was on a lost phone.
   * - `choice`: the user has asked for it, as by a block.
   * - `limit`: a bound or a decision of the design.
   * - `fault`: hearsay should do better.
   */
  readonly class: 'inherent' | 'choice' | 'limit' | 'fault';
  /** The sentence that allows it. A silent limit or fault quotes a row of the silent losses in the known issues. */
  readonly manual: string;
  /** Only these apply under `--core`. None is a fault, and each quotes a cell of the guarantees or their exceptions. */
  readonly isCore?: true;
  /** It also applies under `--outbox`. */
  readonly isOfOutbox?: true;
  /** It requires an event, a status or an error that has told somebody. */
  readonly isTold?: true;
}

export const mayApply = ({ settings }: Ledger, { isCore, isOfOutbox }: Classified): boolean =>
  !settings.core || isCore === true || (isOfOutbox === true && !settings.noOutbox);

export const isSilentLoss = (excuse: Classified): boolean => !excuse.isTold && /limit|fault/.test(excuse.class);
