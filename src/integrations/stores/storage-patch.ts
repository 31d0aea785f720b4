/** Routes the methods of `localStorage` for some keys to their owners. All other keys and storages are untouched. */

/** hearsay's own keys, such as those of unsaved edits. */
const OWN_PREFIX = 'hearsay-';

interface Methods {
  getItem(this: object, key: string): string | null;
  setItem(this: object, key: string, text: string): void;
  removeItem(this: object, key: string): void;
  clear(this: object): void;
  key(this: object, index: number): string | null;
}

interface StorageNews {
  readonly key: string | null;
  readonly oldValue: string | null;
  readonly newValue: string | null;
}

export interface TrustedNews extends StorageNews {
  readonly isTrusted: boolean;
  readonly storageArea: unknown;
  stopImmediatePropagation(): void;
}

/** The part of a page that is needed here. A server has none of it. */
interface Page {
  readonly localStorage: Methods;
  readonly Storage: { readonly prototype: Methods };
  readonly StorageEvent?: new (type: string, news: object) => object;
  readonly location?: { readonly href: string };
  addEventListener?(type: 'storage', listener: (event: TrustedNews) => void, captures: true): void;
  removeEventListener?(type: 'storage', listener: (event: TrustedNews) => void, captures: true): void;
  dispatchEvent?(event: object): void;
}

export interface KeyOwner {
  owns(key: string): boolean;
  read(key: string): string | undefined;
  write(key: string, text: string | undefined): void;
  /** `localStorage.clear()` removes the key, which is no edit. */
  clear(key: string): void;
  /** The keys that the page has seen. */
  keys(): readonly string[];
}

const page = globalThis as unknown as Page;
/** Newest first, since a hot reload makes the next owner of a key before the last one closes. */
let owners: readonly KeyOwner[] = [];
/** Set while the patch is in the prototype, or beneath somebody else's. */
let native: Methods | undefined;
let nativeLength: PropertyDescriptor | undefined;

/** `undefined` on a server, and where the user has blocked it. */
function storage(): Methods | undefined {
  try {
    return 'addEventListener' in page && typeof page.localStorage.getItem === 'function'
      ? page.localStorage
      : undefined;
  } catch {
    return undefined;
  }
}

function ownerOf(area: unknown, key: unknown): KeyOwner | undefined {
  const name = String(key);
  return area === storage() && !name.startsWith(OWN_PREFIX) ? owners.find((owner) => owner.owns(name)) : undefined;
}

function isRouted(area: unknown): boolean {
  return area === storage() && owners.length > 0;
}

function shownKeys(): string[] {
  const others = storedKeys().filter((key) => !ownerOf(storage(), key));
  return [...new Set([...others, ...owners.flatMap((owner) => owner.keys())])];
}

const patched: Methods = {
  getItem(key) {
    const owner = ownerOf(this, key);
    return owner ? (owner.read(String(key)) ?? null) : native!.getItem.call(this, key);
  },
  setItem(key, text) {
    const owner = ownerOf(this, key);
    if (owner) owner.write(String(key), String(text));
    else native!.setItem.call(this, key, text);
  },
  removeItem(key) {
    const owner = ownerOf(this, key);
    if (owner) owner.write(String(key), undefined);
    else native!.removeItem.call(this, key);
  },
  clear() {
    if (!isRouted(this)) return native!.clear.call(this);
    // A friend's key may be stored, although the page has not seen it.
    for (const key of new Set([...shownKeys(), ...storedKeys()])) {
      const owner = ownerOf(this, key);
      if (owner) owner.clear(key);
      else native!.removeItem.call(this, key);
    }
  },
  key(index) {
    return isRouted(this) ? (shownKeys()[index] ?? null) : native!.key.call(this, index);
  },
};
const NAMES = Object.keys(patched) as (keyof Methods)[];

/** Another tab's write comes through the log. Its event would move the app, and not its view. */
function stopEvent(event: TrustedNews): void {
  if (event.isTrusted && event.key !== null && ownerOf(event.storageArea, event.key)) event.stopImmediatePropagation();
}

export function own(owner: KeyOwner): void {
  if (storage() === undefined || owners.includes(owner)) return;
  owners = [owner, ...owners];
  page.addEventListener!('storage', stopEvent, true);
  if (native !== undefined) return;
  const { prototype } = page.Storage;
  native = Object.fromEntries(NAMES.map((name) => [name, prototype[name]])) as unknown as Methods;
  Object.assign(prototype, patched);
  const length = (nativeLength = Object.getOwnPropertyDescriptor(prototype, 'length'));
  if (length === undefined) return;
  Object.defineProperty(prototype, 'length', {
    get(this: object): unknown {
      return isRouted(this) ? shownKeys().length : length.get!.call(this);
    },
  });
}

export function disown(owner: KeyOwner): void {
  if (!owners.includes(owner)) return;
  owners = owners.filter((one) => one !== owner);
  if (owners.length > 0) return;
  page.removeEventListener?.('storage', stopEvent, true);
  const { prototype } = page.Storage;
  if (NAMES.some((name) => prototype[name] !== patched[name])) return;
  Object.assign(prototype, native);
  if (nativeLength !== undefined) Object.defineProperty(prototype, 'length', nativeLength);
  native = undefined;
}

/** The keys in the real storage, without hearsay's. */
export function storedKeys(): string[] {
  return Object.keys(storage() ?? {}).filter((key) => !key.startsWith(OWN_PREFIX));
}

/** The text that the page's own `getItem` returns. */
export function shownText(key: string): string | undefined {
  return storage()?.getItem(key) ?? undefined;
}

export function storedText(key: string): string | undefined {
  const area = storage();
  return (area && (native ?? area).getItem.call(area, key)) ?? undefined;
}

/** @throws DOMException if the storage is full */
export function store(key: string, text: string | undefined): void {
  const area = storage();
  if (area === undefined || key.startsWith(OWN_PREFIX)) return;
  if (text === undefined) (native ?? area).removeItem.call(area, key);
  else (native ?? area).setItem.call(area, key, text);
}

/** Tells the page of a change, as another tab's write would. */
export function announce(news: StorageNews): void {
  if (page.StorageEvent === undefined) return;
  page.dispatchEvent!(new page.StorageEvent('storage', { ...news, storageArea: storage(), url: page.location?.href }));
}
