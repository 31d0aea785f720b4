/** Failure detection for links: heartbeats find a dead peer, and send-buffer checks find a slow reader. Sans-I/O. */
import type { ConnectionState } from './connection-table.ts';
import type { LinkLimits, Reading } from './inputs-and-effects.ts';

/**
 * How often to poll whether a congested link's send buffer has drained. The sender can refill the buffer (1 MiB by
 * default) once per poll, so this interval allows about 50 MiB/s.
 */
export const DRAIN_POLL_MS = 20;

/**
 * A link is normally closed once its send buffer has exceeded a size limit (`maxStalledBytes`) for a grace period
 * (`stalledMs`). If the buffer exceeds this multiple of the size limit, the link is closed at once.
 */
const HARD_STALL_FACTOR = 4;

/**
 * The result of a liveness or send-buffer check. `ping`: a ping is due. `silent`: the ping went unanswered. `stalled`:
 * the peer does not read. `drained`: the congestion is over.
 */
export type Finding = 'ping' | 'silent' | 'stalled' | 'drained';

/**
 * The interval between liveness checks of links: a quarter of the shortest timeout. If the event loop blocks for long
 * enough to exceed a timeout, a check therefore runs noticeably late, and the delay is not blamed on the peer.
 */
export function checkIntervalMs({ heartbeatMs, stalledMs }: LinkLimits): number {
  return Math.max(1, Math.min(heartbeatMs, stalledMs) / 4);
}

/**
 * Restarts a connection's timeouts when the periodic liveness check has run late. The event loop was blocked then, so
 * the peer's answers may still be unread in the sockets (js-libp2p #3504).
 *
 * It also makes a ping due at the next check, unless a frame arrives first. In a hidden browser tab every check is
 * late, so the tab would otherwise never ping, and a relay closes a circuit that stays silent.
 */
export function restartClocks(connection: ConnectionState, nowMs: number): void {
  connection.heardAtMs = -Infinity;
  if (connection.pingedAtMs !== undefined) connection.pingedAtMs = nowMs;
  if (connection.stalledSinceMs !== undefined) connection.stalledSinceMs = nowMs;
}

/**
 * Shortens the failure detection of a connection that may have died, for example while this machine slept: the peer now
 * has `patienceMs` to send a frame, instead of two heartbeat intervals. If a pending ping has an earlier deadline,
 * nothing changes. The caller must send the peer a ping.
 */
export function startProbe(connection: ConnectionState, patienceMs: number, nowMs: number): void {
  if (connection.pingedAtMs !== undefined && connection.pingedAtMs + connection.patienceMs <= nowMs + patienceMs)
    return;
  connection.pingedAtMs = nowMs;
  connection.patienceMs = patienceMs;
}

/**
 * The heartbeat check. Any frame proves liveness. After `heartbeatMs` of silence a ping is due, and after as much again
 * the link is dead.
 */
export function checkSilence(
  connection: ConnectionState,
  { frames }: Reading,
  { heartbeatMs }: LinkLimits,
  nowMs: number,
): Finding | undefined {
  if (frames !== connection.frames) {
    connection.frames = frames;
    connection.heardAtMs = nowMs;
    connection.pingedAtMs = undefined;
    connection.patienceMs = Infinity;
  }
  if (connection.pingedAtMs !== undefined)
    return nowMs - connection.pingedAtMs >= connection.patienceMs ? 'silent' : undefined;
  if (nowMs - connection.heardAtMs < heartbeatMs) return undefined;
  connection.pingedAtMs = nowMs;
  connection.patienceMs = heartbeatMs;
  return 'ping';
}

/**
 * The send-buffer check. A connection is congested above `maxBufferedBytes`, drained below half of that, and stalled if
 * it stays above `maxStalledBytes` for `stalledMs`.
 */
export function checkBuffer(
  connection: ConnectionState,
  bufferedBytes: number,
  limits: LinkLimits,
  nowMs: number,
): Finding | undefined {
  const { maxBufferedBytes, maxStalledBytes, stalledMs } = limits;
  if (bufferedBytes > maxStalledBytes * HARD_STALL_FACTOR) return 'stalled';
  if (bufferedBytes <= maxStalledBytes) connection.stalledSinceMs = undefined;
  else connection.stalledSinceMs ??= nowMs;
  if (connection.stalledSinceMs !== undefined && nowMs - connection.stalledSinceMs >= stalledMs) return 'stalled';
  if (bufferedBytes > maxBufferedBytes) connection.congested = true;
  if (!connection.congested || bufferedBytes >= maxBufferedBytes / 2) return undefined;
  connection.congested = false;
  return 'drained';
}
