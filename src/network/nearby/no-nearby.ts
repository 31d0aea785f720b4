/** The browser's stand-in for LAN discovery. Browsers have no mDNS, so it fails with `HEARSAY_NOT_SUPPORTED`. */
import { Observable } from 'rxjs';
import { HearsayError } from '../../base/errors.ts';
import type { Nearby, NearbyPort } from './nearby-types.ts';

export function makeNearby({ showsPals }: NearbyPort): Nearby {
  const error = (): HearsayError =>
    new HearsayError('HEARSAY_NOT_SUPPORTED', {
      field: 'nearby',
      message: 'A browser cannot look for people in its network. Use an invite.',
    });
  return {
    people$: new Observable((subscriber) => subscriber.error(error())),
    start: () => (showsPals ? Promise.reject(error()) : Promise.resolve()),
    missed: () => undefined,
    dialFailed: () => undefined,
    topicOpened: () => undefined,
    close: () => Promise.resolve(),
  };
}
