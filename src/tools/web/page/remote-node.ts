/** The page's client for a node on this machine: updates over a WebSocket, and commands and files over HTTP. */
import { backoff } from '../../../base/util/backoff.ts';
import type { Attachment } from '../../../extensions/groups/files/attachment.ts';
import type { PageUpdate } from '../page-protocol.ts';
import { setBackend, status, applyUpdate, type PageBackend } from './ui-state.ts';

const RETRY_MS = 500;
const MAX_RETRY_MS = 5_000;
/** The `sessionStorage` entry with the access key, so that the tab survives a reload. */
const STORAGE_KEY = 'key';
const REFUSED: Readonly<Record<number, typeof status.value>> = { 401: 'locked', 503: 'crowded' };

let key = '';
/** The secret URL prefix under which the node serves attachments. */
let filesPath = '';

/** Moves the access key from the URL to `sessionStorage`, which keeps it off the screen and out of the history. */
function takeKey(): void {
  key = location.hash.slice(1) || sessionStorage.getItem(STORAGE_KEY) || '';
  sessionStorage.setItem(STORAGE_KEY, key);
  history.replaceState(null, '', location.pathname);
}

/** Stays connected to the node for ever. It reconnects with exponential back-off, and then gets a new snapshot. */
export async function connect(): Promise<never> {
  takeKey();
  setBackend({
    perform: (command) =>
      send('/do', { headers: { 'content-type': 'application/json' }, body: JSON.stringify(command) }),
    attach: (group, file) =>
      send(`/files?${query({ group, name: file.name, type: file.type })}`, { body: file }) as Promise<Attachment>,
    addressOf: (group, { file, name, type, key: sealing }) =>
      Promise.resolve(filesPath + query({ group, file, name, type, key: sealing })),
  } satisfies PageBackend);
  let goOn: () => void = () => undefined;
  // Pasting the link with the key into this tab changes only the fragment, so the page does not reload.
  addEventListener('hashchange', () => {
    takeKey();
    goOn();
  });
  for (let retries = 0; ; retries += 1) {
    // Probe over HTTP first: browsers hide why a WebSocket fails, and Firefox delays its retries by up to a minute.
    const response = await fetch('/lines', { method: 'HEAD', headers: credentials() }).catch(() => undefined);
    if (response?.ok === true) {
      retries = 0;
      filesPath = response.headers.get('hearsay-files') ?? '';
      await read();
    }
    status.value = REFUSED[response?.status ?? 0] ?? 'lost';
    await new Promise<void>((resolve) => {
      goOn = resolve;
      setTimeout(resolve, backoff(RETRY_MS, retries, MAX_RETRY_MS));
    });
  }
}

/** Applies the node's updates until the WebSocket closes. */
function read(): Promise<unknown> {
  const socket = new WebSocket(`ws://${location.host}/lines`, key);
  socket.onmessage = ({ data }) => applyUpdate(JSON.parse(data as string) as PageUpdate);
  return new Promise((resolve) => (socket.onclose = resolve));
}

function credentials(): Readonly<Record<string, string>> {
  return { authorization: `Bearer ${key}` };
}

function query(fields: Readonly<Record<string, string>>): string {
  return new URLSearchParams(fields).toString();
}

async function send(
  path: string,
  { headers, body }: Pick<RequestInit, 'headers'> & { readonly body: BodyInit },
): Promise<unknown> {
  const response = await fetch(path, { method: 'POST', headers: { ...credentials(), ...headers }, body }).catch(
    () => undefined,
  );
  if (response === undefined) throw new Error('hearsay does not answer. Start it again, then try once more.');
  const answer = (await response.json()) as {
    readonly ok: boolean;
    readonly value?: unknown;
    readonly message?: string;
  };
  if (!answer.ok) throw new Error(answer.message);
  return answer.value;
}
