/** Who may ask the page's server, and how much. */
import { request } from 'node:http';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { WebSocket } from 'ws';
import type { PageCommand, PageUpdate, PageListener } from '../../../../src/tools/web/page-protocol.ts';
import type { GroupFile } from '../../../../src/extensions/groups/files/file-api-interfaces.ts';
import { MAX_COMMAND_BYTES, MAX_PAGES, serve, type PageServer } from '../../../../src/tools/web/server/page-server.ts';

const KEY = 'the-key';
const authorization = `Bearer ${KEY}`;
const LINE: PageUpdate = { is: 'people', people: [] };
const PHOTO = { file: `${'0'.repeat(64)}-6`, size: 6, name: 'view.jpg', type: 'image/jpeg', key: 'k'.repeat(43) };
const asked: PageCommand[] = [];
let readers = 0;
let served: PageServer;

beforeAll(async () => {
  const files = new Map([['/', { type: 'text/html', body: Buffer.from('the page') }]]);
  served = await serve(0, KEY, files, {
    read: (reader: PageListener) => {
      readers += 1;
      reader(LINE);
      return () => void (readers -= 1);
    },
    perform: (command) => Promise.resolve(void asked.push(command)),
    attach: async (group, source, about) => {
      const parts: Uint8Array[] = [];
      for await (const part of source as AsyncIterable<Uint8Array>) parts.push(part);
      return { ...PHOTO, ...about, size: Buffer.concat(parts).length, file: group };
    },
    file: (_group, attachment) =>
      Promise.resolve({ ...attachment, stream: () => new Blob(['pixels']).stream() } as unknown as GroupFile),
  });
});
afterAll(() => served.close());

interface Answer {
  readonly status: number | undefined;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: string;
}

/** Sends any headers, unlike `fetch`. */
function ask(method: string, path: string, headers: Readonly<Record<string, string>>, body = ''): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const sent = request({ host: '127.0.0.1', port: served.port, method, path, headers }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => (text += part));
      response.once('end', () => resolve({ status: response.statusCode, headers: response.headers, body: text }));
    });
    sent.once('error', reject).end(body);
  });
}

test.each([
  { who: 'the page itself', path: '/', headers: {}, status: 200 },
  { who: 'somebody without the key', path: '/lines', headers: {}, status: 401 },
  { who: 'somebody with a wrong key', path: '/lines', headers: { authorization: 'Bearer the-kez' }, status: 401 },
  { who: 'a name that somebody pointed at this machine', path: '/', headers: { host: 'evil.example' }, status: 421 },
  { who: 'another page', path: '/lines', headers: { authorization, origin: 'http://evil.example' }, status: 403 },
  {
    who: 'a page at another port of this machine',
    path: '/lines',
    headers: { authorization, origin: 'http://127.0.0.1:1' },
    status: 403,
  },
  { who: 'somebody who looks for files', path: '/../package.json', headers: { authorization }, status: 404 },
])('$who gets $status', async ({ path, headers, status }) => {
  expect((await ask('GET', path, headers)).status).toBe(status);
});

test.each<{ who: string; key: string; headers: Readonly<Record<string, string>>; gets: unknown }>([
  { who: 'the page itself', key: KEY, headers: {}, gets: LINE },
  { who: 'somebody with a wrong key', key: 'the-kez', headers: {}, gets: 401 },
  { who: 'a name that somebody pointed at this machine', key: KEY, headers: { host: 'evil.example' }, gets: 421 },
  { who: 'another page', key: KEY, headers: { origin: 'http://evil.example' }, gets: 403 },
])('over a WebSocket, $who gets $gets', async ({ key, headers, gets }) => {
  const socket = new WebSocket(`ws://127.0.0.1:${served.port}/lines`, key, { headers });
  const got = await new Promise((resolve) => {
    socket.once('message', (data) => resolve(JSON.parse(String(data))));
    socket.once('unexpected-response', (_request, { statusCode }) => resolve(statusCode));
  });
  socket.on('error', () => undefined).terminate();
  expect(got).toEqual(gets);
});

test('the address for a browser leads to the page once', async () => {
  const [older, ticket] = [served.newTicket(), served.newTicket()];
  expect(ticket).toMatch(/^\/[\w-]{22}$/);
  expect(await ask('GET', ticket, { host: 'evil.example' })).toMatchObject({ status: 421 });
  expect(await ask('GET', ticket, {})).toMatchObject({ status: 302, headers: { location: `/#${KEY}` } });
  for (const used of [ticket, older]) expect(await ask('GET', used, {})).toMatchObject({ status: 401 });
});

test('the page runs no script but its own, and in no frame', async () => {
  const { headers } = await ask('GET', '/', {});
  expect(headers['content-security-policy']).toBe(
    "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; img-src 'self' data:; media-src 'self'; connect-src 'self'",
  );
});

test('only commands that the node knows are carried out', async () => {
  const send = (command: unknown): Promise<Answer> => ask('POST', '/do', { authorization }, JSON.stringify(command));
  expect(await send({ do: 'say', text: 'hello' })).toMatchObject({ status: 200, body: '{"ok":true,"value":null}' });
  for (const command of [
    { do: 'say' },
    { do: 'say', text: 'hello', more: 1 },
    { do: 'config', change: { pass: true } },
    { do: 'meet', peer: '../..' },
    'say',
    null,
  ]) {
    expect((await send(command)).status).toBe(409);
  }
  expect((await ask('POST', '/do', { authorization }, '{')).status).toBe(409);
  expect((await ask('POST', '/do', { authorization }, 'x'.repeat(MAX_COMMAND_BYTES + 1))).status).toBe(413);
  expect(asked).toEqual([{ do: 'say', text: 'hello' }]);
});

test('a limited number of pages can follow, and a page that closes makes room', async () => {
  const open = (): Promise<() => void> =>
    new Promise((resolve) => {
      const sent = request(
        { host: '127.0.0.1', port: served.port, path: '/lines', headers: { authorization } },
        (response) => {
          response.once('data', (data: Buffer) => {
            expect(JSON.parse(data.toString())).toEqual(LINE);
            resolve(() => sent.destroy());
          });
        },
      );
      sent.once('error', () => undefined).end();
    });
  while (readers > 0) await new Promise((resolve) => setImmediate(resolve));
  const pages = await Promise.all(Array.from({ length: MAX_PAGES }, open));
  expect(readers).toBe(MAX_PAGES);
  for (const method of ['GET', 'HEAD']) expect((await ask(method, '/lines', { authorization })).status).toBe(503);
  pages.forEach((close) => close());
  while (readers > 0) await new Promise((resolve) => setImmediate(resolve));
  (await open())();
});

test('a picture opens at the path that only the page knows, and others are refused', async () => {
  const { headers } = await ask('HEAD', '/lines', { authorization });
  const query = new URLSearchParams({ group: 'trip', ...PHOTO, size: '6' }).toString();
  const picture = await ask('GET', `${String(headers['hearsay-files'])}${query}`, {});
  expect([picture.status, picture.headers['content-type'], picture.body]).toEqual([200, 'image/jpeg', 'pixels']);
  expect((await ask('GET', `/files/guessed?${query}`, {})).status).toBe(401);
});

test('a file that is no picture, sound or film is saved, and not opened', async () => {
  const { headers } = await ask('HEAD', '/lines', { authorization });
  const query = new URLSearchParams({ group: 'trip', ...PHOTO, size: '6', name: 'a.html', type: 'text/html' });
  const { headers: given } = await ask('GET', `${String(headers['hearsay-files'])}${query.toString()}`, {});
  expect([given['content-type'], given['content-disposition']]).toEqual([
    'application/octet-stream',
    "attachment; filename*=UTF-8''a.html",
  ]);
});

test('the page sends a file with its name and its type, and needs the key for it', async () => {
  const path = '/files?group=trip&name=view.jpg&type=image%2Fjpeg';
  const { body } = await ask('POST', path, { authorization }, 'pixels');
  expect(JSON.parse(body)).toEqual({ ok: true, value: { ...PHOTO, file: 'trip' } });
  expect((await ask('POST', path, {}, 'pixels')).status).toBe(401);
});
