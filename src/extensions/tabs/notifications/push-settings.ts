/** The user's choice of notifications and its outcome. All tabs share them, and know them before the node opens. */
import { Subject } from 'rxjs';
import type { NotificationState, PushBrowser } from './notification-types.ts';

export type PushProblem = 'no-push' | 'no-subscription' | 'unknown-service' | 'full';

interface Saved {
  readonly isWanted?: boolean;
  /** The relay may have a registration. */
  readonly isRegistered?: boolean;
  /** The relay's VAPID key, as last seen. */
  readonly key?: readonly number[] | undefined;
  readonly outcome?: 'on' | PushProblem | undefined;
}

export class PushSettings {
  readonly browser: PushBrowser;
  /** Emits whenever the state, the permission or the page's visibility may have changed. */
  readonly changed: Subject<void> = new Subject();
  /** Set while `localStorage` is blocked or full. */
  #unsaved: Saved | undefined;

  constructor(browser: PushBrowser) {
    this.browser = browser;
    browser.onChange(() => this.changed.next());
  }

  get saved(): Saved {
    try {
      return this.#unsaved ?? { ...(JSON.parse(this.browser.read() ?? '{}') as Saved) };
    } catch {
      return {};
    }
  }

  /** iOS can say `default` while a subscription works. A permission that is really gone ends the subscription. */
  get isEnabled(): boolean {
    const { isWanted, outcome } = this.saved;
    const permission = this.browser.permission();
    return isWanted === true && (permission === 'granted' || (permission === 'default' && outcome === 'on'));
  }

  get state(): NotificationState {
    const { outcome } = this.saved;
    if (this.browser.permission() === 'denied') return 'denied';
    if (!this.isEnabled && outcome !== 'no-push') return 'off';
    if (outcome === undefined) return 'pending';
    return outcome === 'on' ? outcome : 'unavailable';
  }

  save(change: Saved): void {
    const before = this.saved;
    const after = { ...before, ...change };
    try {
      if (JSON.stringify(after) === JSON.stringify(before)) return;
      this.browser.write(JSON.stringify(after));
      this.#unsaved = undefined;
    } catch {
      this.#unsaved = after;
    }
    this.changed.next();
  }
}
