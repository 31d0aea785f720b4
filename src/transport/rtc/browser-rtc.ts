/** The WebRTC transport for browsers, which can dial and hole-punch, but cannot listen. See rtc-transport.ts. */
import { HearsayError } from '../../base/errors.ts';
import type { Transport } from '../transport.ts';
import { cannotListen } from '../ws/browser-ws.ts';
import { rtcAddress } from './address.ts';
import { DataConnection } from './data-connection.ts';
import { writeSdp, readOwnSdp } from './sdp.ts';
import type { EndpointDescription } from './ice-dtls-parameters.ts';
import { dial, holePunch, type EndpointOptions, type RtcEndpoint } from './dial.ts';

export function rtc(): Transport {
  return {
    schemes: ['rtc'],
    listen: async (address) => {
      throw cannotListen(rtcAddress(address, 'listen').url);
    },
    dial: async (address, signal) => dial(openEndpoint, rtcAddress(address, 'dial'), signal),
    meet: async (meeting) => holePunch(openEndpoint, meeting),
  };
}

/** Does nothing: a page cannot serve STUN. */
export function answerStun(_host: string, _port: number): Promise<undefined> {
  return Promise.resolve(undefined);
}

function openEndpoint({ remoteHost, stun, onOpen, onLost }: EndpointOptions): RtcEndpoint {
  const peer = open(
    stun.map(({ host, port }) => ({ urls: `stun:${host.includes(':') ? `[${host}]` : host}:${port}` })),
  );
  const channel = peer.createDataChannel('', { negotiated: true, id: 0 });
  channel.binaryType = 'arraybuffer';
  let part: EndpointDescription['part'] = 'offer';
  const connection = new DataConnection(remoteHost, {
    send: (message) => {
      if (channel.readyState === 'open') channel.send(message as string);
    },
    end: () => {
      peer.close();
      onLost();
    },
  });
  channel.onopen = () => {
    connection.opened();
    onOpen();
  };
  channel.onmessage = ({ data }) =>
    connection.received(typeof data === 'string' ? data : new Uint8Array(data as ArrayBuffer));
  channel.onclose = () => connection.lost();
  peer.onconnectionstatechange = () => {
    if (peer.connectionState === 'failed') connection.lost();
  };
  const gathered = new Promise<void>((resolve) => {
    peer.onicegatheringstatechange = () => peer.iceGatheringState === 'complete' && resolve();
  });
  return {
    connection,
    begin: async (offer) => {
      if (offer !== undefined) {
        part = 'answer';
        await peer.setRemoteDescription({ type: 'offer', sdp: writeSdp(offer) });
      }
      await peer.setLocalDescription();
    },
    gathered,
    own: () => readOwnSdp(peer.localDescription?.sdp ?? '', part),
    answered: (answer) => peer.setRemoteDescription({ type: 'answer', sdp: writeSdp(answer) }),
  };
}

function open(iceServers: RTCIceServer[]): RTCPeerConnection {
  try {
    return new RTCPeerConnection({ iceServers });
  } catch (cause) {
    throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
      field: 'address',
      message: 'There is no WebRTC here. Try another browser. Workers have none.',
      value: 'rtc:',
      cause,
    });
  }
}
