/** Notices a field that a page keeps changing without its user, such as a timer. Sans-I/O. */

/** Longer than an animation that follows a tap (our choice). */
const STREAK_MS = 8_000;
/** A longer pause ends a streak. It allows for a timer of one second that runs late (our choice). */
const MAX_GAP_MS = 3_000;
const MAX_PATHS = 64;

export class SelfSaveWatch {
  /** By path: when its edits in a row began, and when the last one was. */
  readonly #streaks = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();
  #hasFound = false;

  /** The user has done something, which may be the cause of the next edits. */
  touched(): void {
    this.#streaks.clear();
  }

  /** @returns the first such path, once */
  edited(paths: readonly string[], nowMs: number): string | undefined {
    if (this.#hasFound) return undefined;
    for (const [path, { lastMs }] of this.#streaks) if (nowMs - lastMs > MAX_GAP_MS) this.#streaks.delete(path);
    for (const path of paths) {
      const streak = this.#streaks.get(path);
      if (streak === undefined && this.#streaks.size === MAX_PATHS) continue;
      const firstMs = streak?.firstMs ?? nowMs;
      this.#streaks.set(path, { firstMs, lastMs: nowMs });
      this.#hasFound = nowMs - firstMs >= STREAK_MS;
      if (this.#hasFound) return path;
    }
    return undefined;
  }
}
