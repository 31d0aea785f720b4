/** The origins to which the relay may post pushes. Any visitor can name an endpoint, so this list prevents SSRF. */
import { expect } from '../../../base/errors.ts';

/** Those of Chrome, Chromium outside the stable channel, Firefox, Safari and Edge. */
export const PUSH_ORIGINS: readonly string[] = [
  'https://fcm.googleapis.com',
  'https://jmt17.google.com',
  'https://updates.push.services.mozilla.com',
  'https://*.push.apple.com',
  'https://*.notify.windows.com',
];

const WILDCARD = 'https://*';
const ORIGIN = /^(https:\/\/(\*\.[\w-]+\.)?[\w-][\w.-]*|http:\/\/127\.0\.0\.1)(:\d+)?\/?$/i;

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function pushOriginIn(text: string): string {
  const rule = 'to be an origin such as https://push.example or https://*.push.example. Only 127.0.0.1 may use http';
  expect(ORIGIN.test(text) && URL.canParse(text), '--push-origin', rule, text);
  return new URL(text).origin;
}

/** The entry of the list that admits an endpoint. */
export function originFor(endpoint: string, origins: readonly string[]): string | undefined {
  if (!URL.canParse(endpoint)) return undefined;
  const { protocol, host, username, password } = new URL(endpoint);
  if (username !== '' || password !== '') return undefined;
  return origins.find((origin) =>
    origin.startsWith(WILDCARD)
      ? protocol === 'https:' && host.endsWith(origin.slice(WILDCARD.length))
      : origin === `${protocol}//${host}`,
  );
}

/** Whether a `mailto:` or `https:` contact lacks a public domain, for which Apple refuses each push. */
export function isLocalContact(contact: string): boolean {
  const url = contact.replace(/^mailto:.*@/i, 'https://');
  return !URL.canParse(url) || /^[^.]*$|^[\d.]+$|\.(local|localhost)$/.test(new URL(url).hostname);
}
