/** The hook that `hearsay/yjs` sets when it is imported. Groups cannot import it, since Yjs is optional. */
export const documentLibrary: {
  /** Registers the stored documents of a group, which is a `DocumentGroup`, for anti-entropy. */
  shareStored?(group: object): void;
  /** Lets a group download documents that the app has not opened. */
  fetch?(group: object, names: readonly string[]): void;
  /** Merges an update into a document, open or not, and saves it. Resolves with `false` if that has to wait. */
  merge?: (group: object, name: string, update: Uint8Array) => Promise<boolean>;
} = {};
