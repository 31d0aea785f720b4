/** A WebRTC endpoint on the optional package `node-datachannel`, which hearsay uses only through this file. */
import type nodeDatachannel from 'node-datachannel';
import type { PeerConnection, RtcConfig } from 'node-datachannel';
import { HearsayError } from '../../base/errors.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import { DataConnection } from './data-connection.ts';
import { withoutMdnsCandidates, type EndpointDescription } from './ice-dtls-parameters.ts';
import { writeSdp, readOwnSdp } from './sdp.ts';
import type { EndpointOptions, RtcEndpoint } from './dial.ts';

export type Library = typeof nodeDatachannel;

/** @throws HearsayError `HEARSAY_NOT_SUPPORTED` if the package is not there */
export const loadNative: () => Promise<Library> = lazily(async () => {
  try {
    // Next.js would follow this import into native code when it renders a page on the server, and fail.
    return (await import(/* webpackIgnore: true */ 'node-datachannel')).default;
  } catch (cause) {
    const isBinaryMissing = /\.node\b|native/i.test(String((cause as Error).message));
    const message = isBinaryMissing
      ? `The package node-datachannel has no native binary that loads on ${process.platform}-${process.arch}, and rtc:// addresses need it. Install it again on this machine.`
      : 'Addresses that begin with rtc:// need the package node-datachannel. Install it with "npm install node-datachannel".';
    throw new HearsayError('HEARSAY_NOT_SUPPORTED', { field: 'address', message, value: 'rtc:', cause });
  }
});

const CONFIG = { disableAutoNegotiation: true, maxMessageSize: 65_536 };

/** Opens a native endpoint. @param own its ICE username fragment and password, random by default */
export function openNative(
  { PeerConnection }: Library,
  { remoteHost, stun, onOpen, onLost }: EndpointOptions,
  config: Partial<RtcConfig> = {},
  own?: Pick<EndpointDescription, 'name' | 'password'>,
): RtcEndpoint {
  const iceServers = stun.map(({ host: hostname, port }) => ({ hostname, port }));
  const peer: PeerConnection = new PeerConnection('hearsay', { iceServers, ...CONFIG, ...config });
  const channel = peer.createDataChannel('', { negotiated: true, id: 0 });
  let isOver = false;
  let part: EndpointDescription['part'] = 'offer';
  const connection = new DataConnection(remoteHost, {
    send: (message) => {
      try {
        if (typeof message === 'string') channel.sendMessage(message);
        else channel.sendMessageBinary(message);
      } catch {
        // Ignore the failed send: the data channel has just closed, and its close event follows.
      }
    },
    end: () => {
      if (isOver) return;
      isOver = true;
      peer.close();
      onLost();
    },
  });
  channel.onOpen(() => {
    if (isOver) return;
    connection.opened();
    onOpen();
  });
  channel.onMessage((message) => connection.received(typeof message === 'string' ? message : new Uint8Array(message)));
  channel.onClosed(() => connection.lost());
  peer.onStateChange((state) => {
    if (state === 'failed' || state === 'closed') connection.lost();
  });
  const gathered = new Promise<void>((resolve) =>
    peer.onGatheringStateChange((state) => state === 'complete' && resolve()),
  );
  return {
    connection,
    begin: (offer) => {
      if (offer !== undefined) {
        part = 'answer';
        peer.setRemoteDescription(writeSdp(withoutMdnsCandidates(offer)), 'offer');
      }
      peer.setLocalDescription(part, own === undefined ? {} : { iceUfrag: own.name, icePwd: own.password });
    },
    gathered,
    own: () => readOwnSdp(peer.localDescription()?.sdp ?? '', part),
    answered: (answer) => peer.setRemoteDescription(writeSdp(withoutMdnsCandidates(answer)), 'answer'),
  };
}
