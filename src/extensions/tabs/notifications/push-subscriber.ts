/** Keeps the browser's push subscription and the relay's registration in line with the user's choice. I/O adapter. */
import type { Clock } from '../../../base/clock.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { PushTarget } from '../../keepers/push-wire.ts';
import type { PushPort } from '../../outbox/push/push-port.ts';
import { PushRegistrar, type PushRefusal } from '../../outbox/push/push-registrar.ts';
import type { BrowserPushManager, BrowserSubscription } from './notification-types.ts';
import type { PushProblem, PushSettings } from './push-settings.ts';

/** The wait for the service worker, the push service or the relay (our choice). Firefox may never answer. */
export const PUSH_PATIENCE_MS = 20_000;

const PROBLEMS = {
  'no-worker': [
    'HEARSAY_BAD_CONFIG',
    'Notifications need a service worker, and none is active. Register one whose scope includes this page.',
  ],
  'no-push': ['HEARSAY_NOT_SUPPORTED', 'The first relay of `keepers` sends no pushes. Start it with --push.'],
  'no-subscription': [
    'HEARSAY_UNREACHABLE',
    "The browser's push service does not answer. The browser may be offline, or have push turned off. Try again later.",
  ],
  'unknown-service': [
    'HEARSAY_REFUSED',
    "The relay does not call this browser's push service. Its operator can list that with --push-origin.",
  ],
  full: ['HEARSAY_REFUSED', 'The relay has no room for a registration. Its operator can raise --store.'],
} as const;

export class PushSubscriber {
  readonly #settings: PushSettings;
  readonly #clock: Clock;
  readonly #ready: Promise<unknown>;
  #manager: BrowserPushManager | undefined;
  #registrar: PushRegistrar | undefined;
  /** The calls of the Push API run one after the other. */
  #last: Promise<unknown> = Promise.resolve();
  #isSyncDue = false;
  #wasEnabled: boolean;
  /** The endpoint that the push service has ended, until another is registered. */
  #gone: string | undefined;
  /** The browser's own error behind `no-subscription`. */
  #cause: unknown;

  constructor(settings: PushSettings, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
    this.#wasEnabled = settings.isEnabled;
    this.#ready = settings.browser.manager().then(
      (manager) => {
        this.#manager = manager;
        this.#syncSoon();
      },
      () => undefined,
    );
    settings.changed.subscribe(() => {
      this.#registrar?.setVisible(settings.browser.isVisible());
      if (this.#isInDoubt || this.#wasEnabled !== settings.isEnabled) this.#syncSoon();
      this.#wasEnabled = settings.isEnabled;
    });
  }

  hold(outbox: PushPort | undefined): void {
    this.#registrar?.leave();
    this.#registrar =
      outbox &&
      new PushRegistrar(outbox, {
        connected: () => this.#syncSoon(),
        answered: (target, refused) => this.#onAnswer(target, refused),
      });
    this.#registrar?.setVisible(this.#settings.browser.isVisible());
    this.#registrar?.review();
  }

  /**
   * Lets `subscribe` ask for the permission, since iOS allows it only within a tap.
   * @returns `undefined` if the key or the service worker is not there yet
   */
  subscribeInTap(): Promise<unknown> | undefined {
    const { saved, browser } = this.#settings;
    if (this.#registrar?.key === null) throw errorOf('no-push');
    if (this.#manager === undefined || saved.key === undefined) return undefined;
    // The next sync repeats a call that has failed, and reports it.
    const subscribed = subscribe(this.#manager, saved.key).catch(() => undefined);
    void this.#inTurn(() => this.#inTime(subscribed));
    return this.#until(
      () => browser.permission() !== 'default',
      (met) => Promise.race([met, subscribed]),
    );
  }

  async enable(): Promise<void> {
    const settings = this.#settings;
    await this.#inTime(this.#ready);
    if (this.#manager === undefined) throw errorOf('no-worker');
    if (settings.state !== 'on') settings.save({ isWanted: true, outcome: undefined });
    this.#syncSoon();
    await this.#last;
    await this.#until(
      () => settings.state !== 'pending',
      (met) => this.#inTime(met),
    );
    const { outcome = 'on' } = settings.saved;
    if (outcome !== 'on' && settings.isEnabled) throw errorOf(outcome, this.#cause);
  }

  /** The tab with the node deletes the registration, now or at its next connection. */
  async disable(): Promise<void> {
    const { isWanted, isRegistered } = this.#settings.saved;
    if (isWanted !== true && isRegistered !== true) return;
    this.#settings.save({ isWanted: false });
    const unsubscribe = async (): Promise<true> => {
      await this.#ready;
      await (await this.#manager?.getSubscription())?.unsubscribe();
      return true;
    };
    const hasEnded = await this.#inTurn(() => this.#inTime(unsubscribe()));
    if (hasEnded === undefined) throw errorOf('no-subscription', this.#cause);
  }

  /** Only the subscription can tell whether the permission still holds. */
  get #isInDoubt(): boolean {
    return this.#settings.isEnabled && this.#settings.browser.permission() === 'default';
  }

  #syncSoon(): void {
    if (this.#isSyncDue) return;
    this.#isSyncDue = true;
    void this.#inTurn(() => this.#sync());
  }

  /** It awaits no answer of the relay, which would hold up `disable`. */
  async #sync(): Promise<void> {
    this.#isSyncDue = false;
    const settings = this.#settings;
    const registrar = this.#registrar;
    const key = registrar?.key;
    if (registrar === undefined || key === undefined || this.#manager === undefined) return;
    if (key === null) settings.save({ key: undefined, outcome: 'no-push' });
    else if (key.join() !== String(settings.saved.key)) settings.save({ key: [...key], outcome: undefined });
    if (!settings.isEnabled) return void this.#unregister(registrar);
    if (key === null) return;
    const target = await this.#inTime(this.#targetFor(this.#manager, key));
    if (registrar.key !== key || !this.#settings.isEnabled) return;
    this.#register(registrar, target);
  }

  /** @param target `undefined` if the browser has not answered, which settles no doubt */
  #register(registrar: PushRegistrar, target: PushTarget | 'not-allowed' | undefined): void {
    const settings = this.#settings;
    if (target === 'not-allowed') return settings.save({ outcome: undefined });
    if (target === undefined) return this.#isInDoubt ? undefined : settings.save({ outcome: 'no-subscription' });
    settings.save({ isRegistered: true });
    void registrar.register(target);
  }

  async #unregister(registrar: PushRegistrar): Promise<void> {
    const settings = this.#settings;
    if (settings.saved.outcome === 'on') settings.save({ outcome: undefined });
    const isDeleted = settings.saved.isRegistered === true && (await registrar.unregister());
    if (isDeleted && !settings.isEnabled) settings.save({ isRegistered: false });
  }

  async #targetFor(manager: BrowserPushManager, key: Uint8Array): Promise<PushTarget | 'not-allowed'> {
    const old = await manager.getSubscription();
    const oldKey = new Uint8Array(old?.options.applicationServerKey ?? new ArrayBuffer(0));
    if (old !== null && old.endpoint !== this.#gone && oldKey.join() === key.join()) return targetOf(old);
    if (this.#settings.browser.permission() !== 'granted') return 'not-allowed';
    await old?.unsubscribe();
    return targetOf(await subscribe(manager, key));
  }

  #onAnswer({ endpoint }: PushTarget, refused: PushRefusal | undefined): void {
    // A browser that gives the same endpoint again must not cause a loop.
    if (refused === 'gone' && this.#gone === undefined) {
      this.#gone = endpoint;
      return this.#syncSoon();
    }
    if (refused === undefined) this.#gone = undefined;
    this.#settings.save({
      outcome: refused === 'gone' || refused === 'bad-form' ? 'no-subscription' : (refused ?? 'on'),
    });
  }

  /** @param task never rejects */
  #inTurn<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last.then(task);
    this.#last = result;
    return result;
  }

  /** `undefined` if the promise rejects, or takes too long. */
  #inTime<T>(promise: Promise<T>): Promise<T | undefined> {
    return new Promise((resolve) => {
      const cancel = this.#clock.after(PUSH_PATIENCE_MS, () => resolve(undefined));
      void promise
        .catch((cause: unknown) => void (this.#cause = cause))
        .then(resolve)
        .finally(cancel);
    });
  }

  /** Waits for a condition on the settings. @param bounded may end the wait earlier */
  async #until(holds: () => boolean, bounded: (met: Promise<void>) => Promise<unknown>): Promise<void> {
    let subscription: { unsubscribe(): void } | undefined;
    if (holds()) return;
    await bounded(new Promise((met) => (subscription = this.#settings.changed.subscribe(() => holds() && met()))));
    subscription?.unsubscribe();
  }
}

function subscribe(manager: BrowserPushManager, key: ArrayLike<number>): Promise<BrowserSubscription> {
  return manager.subscribe({ userVisibleOnly: true, applicationServerKey: Uint8Array.from(key) });
}

function targetOf(subscription: BrowserSubscription): PushTarget {
  const { p256dh = '', auth = '' } = subscription.toJSON().keys ?? {};
  return { endpoint: subscription.endpoint, p256dh, auth };
}

function errorOf(problem: PushProblem | 'no-worker', cause?: unknown): HearsayError {
  const [code, message] = PROBLEMS[problem];
  return new HearsayError(code, { field: 'notifications', message, value: problem, cause });
}
