/** The naming of replicas, which both anti-entropy and the keeper client rely on. */

/** The prefix that keeps the names of the app's replicas apart from those of the group's built-in ones. */
export const SHARED = 'shared/';
