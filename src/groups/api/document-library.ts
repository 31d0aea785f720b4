/** The hook that `hearsay/yjs` sets when it is imported. Groups cannot import it, since Yjs is optional. */
export const documentLibrary: {
  /** Registers the stored documents of a group, which is a `DocumentGroup`, for anti-entropy. */
  shareStored?(group: object): void;
} = {};
