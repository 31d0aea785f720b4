/**
 * Defines the prefix of the names by which anti-entropy and the keeper client identify the replicas that an app adds to
 * a group, such as its Yjs documents.
 */

/** The prefix that keeps the names of the app's replicas apart from those of the group's built-in ones. */
export const SHARED = 'shared/';
