/** What a page has yet to save, in the form in which `tabNode` stashes it for any kind of app. */

export type LogCall = readonly [mark: string, data: unknown];

/** A store's value before and after edits, as text, and the version of its form if that is not 0. */
export type Edit = readonly [before: string, after: string, version?: number];

/** Own changes that the log has not confirmed, as JSON. They take the form of calls only once the app has started. */
export interface Unsaved {
  readonly edits: readonly Edit[];
  readonly calls: readonly LogCall[];
}

/** The unsaved changes of earlier pages. */
export interface Inherited extends Unsaved {
  /** Set if a page has had no room for all of its changes. */
  readonly loss?: Error;
  /** Called when they have become this page's own. */
  taken(): void;
}
