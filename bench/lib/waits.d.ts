export interface Shape {
  readonly roundTripMs: number;
  readonly kbitPerSecond: number;
}

/** Each friend publishes `small` items, and then the photos. */
export interface Scene {
  readonly friends: number;
  readonly small: number;
  readonly photos?: number;
}

/** Times count from the start of the visitor's node. */
export interface Visit {
  readonly items: number;
  readonly firstMs: number;
  readonly lastMs: number;
  /** When the status allowed the page to close. */
  readonly restMs: number;
  readonly downBytes: number;
  readonly upBytes: number;
}

export const LINKS: Readonly<Record<'far' | 'phone' | 'narrow', Shape>>;
export const PHOTO_BYTES: number;

export class Circle {
  constructor(code: unknown);
  prepare(scene: Scene): Promise<void>;
  measure(shape: Shape, onStart?: (link: { readonly down: { readonly sentBytes: number } }) => void): Promise<Visit>;
}
