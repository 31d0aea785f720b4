/** A file of the friend page. A HEAD request for it asks whether an address serves that page. */
export const PAGE_PROBE_PATH = '/friend.js';
