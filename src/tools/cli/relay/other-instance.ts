/** Finds out whether a relay without a database shares its URL with another, by asking that URL who answers. */
import { get as httpGet } from 'node:http';
import { get as httpsGet } from 'node:https';

/** Each answer to a health check has the random name of its process in this header. */
export const INSTANCE_HEADER = 'hearsay-instance';
/** A balancer that picks one of two at random hides the other once in 256 times. */
const PROBES = 8;
const PROBE_TIMEOUT_MS = 5_000;

/** @returns `false` also if the relay cannot reach its own URL */
export async function hasOtherInstance(url: string, ownName: string, signal: AbortSignal): Promise<boolean> {
  for (let probe = 0; probe < PROBES; probe += 1) {
    const name = await nameAt(`${url.replace(/^ws/, 'http')}/health`, signal);
    if (name !== ownName) return name !== undefined;
  }
  return false;
}

function nameAt(url: string, signal: AbortSignal): Promise<unknown> {
  const get = url.startsWith('https:') ? httpsGet : httpGet;
  return new Promise((resolve) => {
    // Without an agent, each probe has a connection of its own, which a TCP balancer routes anew.
    const request = get(url, { agent: false, signal, timeout: PROBE_TIMEOUT_MS }, (response) => {
      resolve(response.headers[INSTANCE_HEADER]);
      response.destroy();
    });
    request.on('timeout', () => request.destroy());
    request.on('error', () => resolve(undefined));
  });
}
