/** A computer as the simulated network sees it: its IP addresses, and the state of its line. */
import type { HostPlan } from './plan.ts';

export class Host {
  readonly plan: HostPlan;
  readonly index: number;
  /** How often it has got other IP addresses. */
  moves = 0;
  /** How often its router has got another public IP address. */
  routerMoves = 0;
  hasContainer = false;
  /** Whether its line holds back all that it receives. */
  isStalled = false;
  /** Packets pass only between hosts on the same side of a partition. */
  side = 0;
  readonly wakers = new Set<() => void>();
  /** Its dials of relay addresses. */
  circuits = 0;
  sentBytes = 0;

  constructor(plan: HostPlan, index: number) {
    this.plan = plan;
    this.index = index;
  }

  /** The address that the internet sees. */
  get outerIp(): string {
    const { kind, site } = this.plan;
    const hasOwn = kind === 'public' || kind === 'firewalled';
    const number = hasOwn ? this.index : 10_000 + site;
    return `${20 + (hasOwn ? this.moves : this.routerMoves)}.1.${number >> 7}.${2 + (number % 128)}`;
  }

  /** Changes when its open connections to `remote` die silently. Those within a site do not cross the router. */
  pathTo(remote: Host): number {
    return this.moves + (remote.plan.site === this.plan.site ? 0 : this.routerMoves);
  }

  /** The addresses of its interfaces. All homes use the same range. */
  get ips(): readonly string[] {
    const { kind, site } = this.plan;
    const last = 2 + ((this.index + 61 * this.moves) % 250);
    if (kind === 'public' || kind === 'firewalled') return [this.outerIp];
    if (kind === 'lan') return [`172.18.${this.moves}.${2 + this.index}`];
    return [`192.168.1.${last}`, ...(kind === 'ipv6' ? [`2a00:1:${(site + 1).toString(16)}::${last}`] : [])];
  }

  /** The address from which its packets come, for the host `to` at the address `ip`. */
  seenBy(to: Host, ip: string): string {
    if (ip === '127.0.0.1') return ip;
    if (ip.includes(':')) return this.ips.at(-1)!;
    return to === this || to.plan.kind !== 'public' ? this.ips[0]! : this.outerIp;
  }
}
