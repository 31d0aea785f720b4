/** Two push services in memory, `a` and `b`. An endpoint is a service's name and a device's. */
import type { PushTarget } from '../../../../../src/extensions/keepers/push-wire.ts';
import type { PushResult, PushSender } from '../../../../../src/extensions/keepers/server/open/push/push-sender.ts';

export const targetOf = (name: string, service = 'a'): PushTarget => ({
  endpoint: `${service}/${name}`,
  p256dh: 'B'.repeat(87),
  auth: 'A'.repeat(22),
});

export class FakePush implements PushSender {
  readonly key = new Uint8Array(65);
  readonly services = ['a', 'b'];
  readonly sent: { readonly to: string; readonly atMs: number }[] = [];
  answer = (_to: string): PushResult | Promise<PushResult> => ({ outcome: 'sent' });

  serviceOf(endpoint: string): string | undefined {
    return this.services.find((service) => endpoint.startsWith(`${service}/`));
  }

  async send({ endpoint }: PushTarget, atMs: number): Promise<PushResult> {
    this.sent.push({ to: endpoint.slice(2), atMs });
    return this.answer(endpoint.slice(2));
  }

  /** The names of the devices that were rung since the last call. */
  take(): string[] {
    return this.sent
      .splice(0)
      .map(({ to }) => to)
      .sort();
  }

  close(): void {}
}
