/** The pals agent's value that is `true` from a loss of trust until `pals.confirmTrust`. The store sets it. */
export const UNCONFIRMED = '/unconfirmed';
