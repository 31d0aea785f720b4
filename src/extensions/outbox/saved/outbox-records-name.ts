/** The name of the outbox's records in the store. A node without the option needs only this to know of any. */
export const OUTBOX_RECORDS = 'hearsay/outbox';
