/** The page's address: takes a link out of the places that routers and error monitors read, and reloads the page. */

/** The part of a page that is needed here, for programs without the types of the DOM. */
export interface AddressedPage {
  readonly location: { readonly href: string; replace(url: string): void; reload(): void };
  readonly history: { readonly state: unknown; replaceState(state: unknown, unused: string, url: string): void };
  readonly performance: { getEntriesByType(type: string): readonly { readonly name: string; toJSON(): object }[] };
}

/** A hash router adds a prefix. */
const LINK = /^([^#]*)#(!?\/?hearsay(?::|%3A).*)/i;
const thisPage = globalThis as unknown as AddressedPage;

/**
 * A document keeps the address with which it was loaded, in its timing entries and as the name of its inline scripts.
 * So the clean address is loaded anew. A referrer never has a fragment.
 * @param keep gets the link, and returns whether it will outlast a load
 */
export function takeLink(keep: (link: string) => boolean, page: AddressedPage = thisPage): void {
  const { location, history, performance } = page;
  // An absolute address, since a relative one would follow `<base>`, or take `//` for the start of a host.
  const [, address, link] = LINK.exec(location.href) ?? [];
  if (address === undefined || link === undefined) return;
  // A monitor's wrapper of this method would record the earlier address, and a router's must hear of the new one.
  (Object.getPrototypeOf(history) as typeof history).replaceState.call(history, history.state, '', address);
  history.replaceState(history.state, '', address);
  const isKept = keep(link);
  const [entry] = performance.getEntriesByType('navigation');
  if (entry === undefined || !LINK.test(entry.name)) return;
  // The rest of the script still runs, and a monitor reports this entry as the page ends.
  const fields = { ...entry.toJSON(), name: address };
  Object.defineProperties(entry, { name: { value: address }, toJSON: { value: () => fields } });
  if (isKept) location.replace(address);
}

/** Reloads by GET: `replaceState` drops the form data of a page that was the answer to a POST. */
export function reloadPage({ location, history }: AddressedPage = thisPage): void {
  history.replaceState(history.state, '', location.href);
  location.reload();
}
