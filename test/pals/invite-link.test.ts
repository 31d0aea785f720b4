import { Buffer } from 'node:buffer';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { HearsayError } from '../../src/base/errors.ts';
import { encodePayload } from '../../src/marks/payload-cbor-codec.ts';
import { createInvite, parseInvite } from '../../src/pals/invite-link.ts';
import { refusalError } from '../../src/pals/invites.ts';
import { identityFromSeed } from '../../src/transport/identity.ts';
import { DAY, NOW } from './friends.ts';

const identity = identityFromSeed(new Uint8Array(32).fill(7));
const token = Uint8Array.from({ length: 16 }, (_, n) => n);
const addresses = ['ws://192.0.2.1:7700', 'wss://ann.example'];
const link = createInvite({ identity, addresses, token, expiresMs: NOW + DAY });
const parsed = { inviter: identity.id, addresses, token, expiresMs: NOW + DAY };

function fault(act: () => unknown): HearsayError {
  try {
    act();
  } catch (error) {
    if (error instanceof HearsayError) return error;
    throw error;
  }
  throw new Error('Expected a HearsayError.');
}

/** A link with any body, correctly signed. */
function signed(body: unknown): string {
  const bytes = encodePayload(body);
  const signature = identity.sign(Buffer.concat([Buffer.from('hearsay/1 invite'), bytes]));
  return `hearsay:invite?v=1&i=${Buffer.concat([signature, bytes]).toString('base64url')}`;
}

const good = { addresses, expiresMs: NOW + DAY, inviter: identity.publicKey, token };

describe('invites', () => {
  test('parseInvite returns what createInvite was given', () => expect(parseInvite(link, NOW)).toEqual(parsed));

  test('an invite has only letters, digits, - and _, and fits a QR code', () => {
    expect(link).toMatch(/^hearsay:invite\?v=1&i=[A-Za-z0-9_-]+$/);
    expect(link.length).toBeLessThan(350);
  });

  test('an invite has the form of docs/protocol', () => expect(signed(good)).toBe(link));

  test('a link has the name of its inviter, unless people cannot be called that', () => {
    const name = 'علی\u200cرضا';
    expect(parseInvite(signed({ ...good, name }), NOW)).toEqual({ ...parsed, name });
    for (const bad of ['Ann\u001b[2J', '', 'x'.repeat(65), 5])
      expect(parseInvite(signed({ ...good, name: bad }), NOW)).toEqual(parsed);
  });

  test.each([
    ['white space around', `  ${link}\n`],
    ['angle brackets', `<${link}>`],
    ['the line that `hearsay chat` prints', `npx --offline hearsay chat "${link}" --dir ./bob`],
    ['what a browser opens', `http://192.0.2.1:7700/#${link}`],
    ['line breaks inside', link.replace(/.{70}/g, '$&\r\n ')],
    ['a line break in its beginning', link.replace('invite', 'inv\nite')],
    ['a full stop', `${link}.`],
    ['brackets and curly quotes', `(\u201c${link}\u201d)`],
    ['the words that the guides print', `For one friend: ${link}`],
    ['underscores around', `_${link}_`],
    ['a signature right behind', `${link}--Ann`],
    ['a name below', `${link}\n\nAnn`],
    ['the marks of a quoted reply', `> Look:\n> > ${link.replace(/.{70}/g, '$&\n> > ')}\n> See you`],
    ['a capital letter', `H${link.slice(1)}`],
    ['the escapes of HTML', link.replace('&', '&amp;')],
    ['the escapes of a URL', `http://192.0.2.1:7700/#${encodeURIComponent(link)}`],
    ['invisible characters', `\u200e${link.replace(/.{70}/g, '$&\u200b')}`],
    ['a cut copy before it', `${link.slice(0, 50)} sorry once more ${link}`],
    ['a shortened label in Markdown', `[${link.slice(0, 40)}…](${link})`],
    ['a link of a later version before it', `${link.replace('v=1', 'v=3')} ${link}`],
    ['the escapes of Markdown', link.replace(/[_&?-]/g, '\\$&')],
    ['quoted-printable', link.replaceAll('=', '=3D').replace(/.{70}/g, '$&=\r\n')],
    ['a line break behind each equals sign', link.replaceAll('=', '=\n')],
    ['a long mail around', `${'Dear Bob, '.repeat(1_000)}${link} ${'and so on '.repeat(1_000)}`],
  ])('an invite can be pasted with %s', (_name, text) => expect(parseInvite(text, NOW)).toEqual(parsed));

  test('an invite has at most eight addresses, in normal form, without peer ids, and all of them can be dialled', () => {
    const many = [
      'ws://0.0.0.0:7700',
      'ws://192.0.2.9:0',
      `WS://ANN.example:80/#${identity.id}`,
      ...Array.from({ length: 9 }, (_, n) => `ws://192.0.2.${n}:7700`),
    ];
    expect(
      parseInvite(createInvite({ identity, addresses: many, token, expiresMs: NOW + DAY }), NOW).addresses,
    ).toEqual(['ws://ann.example', ...many.slice(3, 10)]);
  });

  test('without an address that others can dial, the error says which options to set', () => {
    for (const none of [[], ['ws://0.0.0.0:7700']]) {
      const error = fault(() => createInvite({ identity, addresses: none, token, expiresMs: NOW + DAY }));
      expect(error).toMatchObject({ code: 'HEARSAY_NO_ADDRESS', field: 'addresses' });
      expect(error.message).toMatch(/`listen`.*`announce`/);
    }
  });

  test('an expired invite is refused with its time', () => {
    expect(parseInvite(link, NOW + DAY - 1)).toEqual(parsed);
    expect(fault(() => parseInvite(link, NOW + DAY))).toMatchObject({
      code: 'HEARSAY_INVITE_EXPIRED',
      value: new Date(NOW + DAY).toISOString(),
    });
  });

  test.each([0, 1, 2])('a link with a further parameter is read inside %i redirects', (redirects) => {
    let text = `https://app.example/#${link}&source=mail`;
    for (let at = 0; at < redirects; at += 1)
      text = `https://redirect.example/?url=${encodeURIComponent(text)}&data=05%7C`;
    expect(parseInvite(text, 0)).toEqual(parseInvite(link, 0));
  });

  test.each<[string, string]>([
    ['an empty text', ''],
    ['a web address', 'https://ann.example/invite'],
    ['a link without a body', 'hearsay:invite?v=1&i='],
    ['a link without its last character', link.slice(0, -1)],
    ['a link that is too long', `${link}${'A'.repeat(6_000)}`],
    ['a link with only a signature', `hearsay:invite?v=1&i=${'A'.repeat(86)}`],
    ['an invite without addresses', signed({ ...good, addresses: [] })],
    ['an invite with nine addresses', signed({ ...good, addresses: Array.from({ length: 9 }, () => addresses[0]) })],
    ['an invite with an invalid address', signed({ ...good, addresses: ['nowhere'] })],
    ['an invite with an address that is not in normal form', signed({ ...good, addresses: ['WS://ANN.example'] })],
    ['an invite with a short token', signed({ ...good, token: token.subarray(1) })],
    ['an invite with an impossible time', signed({ ...good, expiresMs: 8.64e15 + 1 })],
    [
      'an invite that somebody else signed',
      signed({ ...good, inviter: identityFromSeed(new Uint8Array(32).fill(8)).publicKey }),
    ],
  ])('%s is refused', (_name, text) => {
    const error = fault(() => parseInvite(text, NOW));
    expect(error).toMatchObject({ code: 'HEARSAY_BAD_INVITE', field: 'link' });
  });

  test('fields and forms of addresses that we do not know do no harm', () =>
    expect(parseInvite(signed({ ...good, addresses: ['new:1', ...addresses], more: 1 }), NOW)).toEqual(parsed));

  test('an invite of a later version is refused with its version', () =>
    expect(fault(() => parseInvite(link.replace('v=1', 'v=3'), NOW)).message).toContain(
      'has version 3, but this node reads version 2',
    ));

  test.each([18, 22, 100])('a link that breaks off after %i characters is called incomplete', (length) =>
    expect(fault(() => parseInvite(`See ${link.slice(0, length)} today`, NOW)).message).toContain('incomplete'),
  );

  test('an error does not show the link', () =>
    expect(fault(() => parseInvite(`${link}x`, NOW)).message).not.toContain(link.slice(21, 60)));

  test('an invite with any character changed is refused', async () => {
    const at = link.indexOf('&i=') + 3;
    await fc.assert(
      fc.property(
        fc.integer({ min: at, max: link.length - 1 }),
        fc.constantFrom(...'ABCXYZabcxyz0189-_'),
        (index, character) => {
          fc.pre(link[index] !== character);
          return (
            fault(() => parseInvite(link.slice(0, index) + character + link.slice(index + 1), NOW)).code ===
            'HEARSAY_BAD_INVITE'
          );
        },
      ),
      { numRuns: 300 },
    );
  });

  test('whatever is pasted, parseInvite throws a HearsayError', async () => {
    await fc.assert(
      fc.property(
        fc.oneof(
          fc.string(),
          fc.base64String().map((text) => `hearsay:invite?v=1&i=${text}`),
          fc.anything(),
        ),
        (text) => fault(() => parseInvite(text as string, NOW)).code === 'HEARSAY_BAD_INVITE',
      ),
      { numRuns: 500 },
    );
  });
});

test('a refusal that names a member of every object is a refusal like any other', () =>
  expect(refusalError('constructor')).toMatchObject({ code: 'HEARSAY_REFUSED', value: 'constructor' }));
