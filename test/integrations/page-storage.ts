/** A stand-in for a page's storage, as globals that last until its disposal. */
import type { Loose } from '../extensions/replicas/state/store-device.ts';

export function pageStorage() {
  class Storage {
    getItem(this: Loose, key: string): string | null {
      return Object.hasOwn(this, key) ? this[key] : null;
    }
    setItem(this: Loose, key: string, text: string): void {
      const size = Object.entries({ ...this, [key]: text })
        .flat()
        .join('').length;
      if (fake.isFull || size > fake.quota) throw new Error('full');
      fake.writesLeft -= 1;
      if (fake.writesLeft >= 0) this[key] = text;
    }
    removeItem(key: string): void {
      if (fake.writesLeft >= 0) Reflect.deleteProperty(this, key);
    }
    key(at: number): string | null {
      return Object.keys(this)[at] ?? null;
    }
    get length(): number {
      return Object.keys(this).length;
    }
    clear(): void {
      for (const key of Object.keys(this)) Reflect.deleteProperty(this, key);
    }
  }
  const fake = {
    storage: new Storage(),
    heard: [] as Loose[],
    listeners: [] as ((event: object) => void)[],
    isFull: false,
    quota: Infinity,
    /** After this many writes, the page counts as killed: nothing more reaches the storage. */
    writesLeft: Infinity,
    [Symbol.dispose](): void {
      for (const name of Object.keys(globals)) Reflect.deleteProperty(globalThis, name);
    },
  };
  const globals: Record<string, unknown> = {
    Storage,
    localStorage: fake.storage,
    sessionStorage: new Storage(),
    StorageEvent: function (_type: string, news: object) {
      return news;
    },
    addEventListener: (_type: string, listener: (event: object) => void) => fake.listeners.push(listener),
    dispatchEvent: (event: object) => fake.heard.push(event),
  };
  for (const [name, value] of Object.entries(globals))
    Object.defineProperty(globalThis, name, { value, configurable: true });
  return fake;
}
