/** The devices and relays of one history. */
import { MemoryNetwork } from '../../../../src/transport/memory-transport.ts';
import { machine } from '../../machine/machine.ts';
import { MINUTE, SECOND, type History, type Person } from '../history.ts';
import { Ledger } from '../model/ledger.ts';
import type { Phone } from '../model/phone.ts';
import { lackAddresses, mustLink } from '../model/reach.ts';
import { Killed, type Computer } from './computer.ts';
import { Device } from './device.ts';
import { Relay } from './relay.ts';

/** A device that stays this long has read all that waited, and has written all that it has. */
export const STAY_MS = 8 * SECOND;
const LATENCY_MS = 20;

export class World {
  readonly seed: number;
  readonly settings: History['settings'];
  readonly hasList: boolean;
  readonly ledger: Ledger;
  readonly network = new MemoryNetwork({ schedule: (run) => void setTimeout(run, LATENCY_MS) });
  readonly computers: Computer[] = [];
  readonly relays: Relay[] = [];
  /** The steps and manners that have taken effect. */
  readonly used = new Set<string>();
  /** See places.ts. */
  readonly cells = new Set<string>();
  readonly lines: string[] = [];
  hasOutboxes: boolean;
  /** The last step is over, and so are all faults. */
  isEnding = false;
  readonly #isLogged: boolean;

  constructor({ seed, settings, steps }: History, isLogged: boolean) {
    this.seed = seed;
    this.settings = settings;
    this.hasList = steps.some((step) => step.do === 'addToList');
    this.hasOutboxes = !settings.noOutbox && !settings.outboxLater;
    this.#isLogged = isLogged;
    this.ledger = new Ledger(settings, { nowMs: () => machine.time.nowMs, log: (...parts) => this.log(...parts) });
    machine.reset(seed, (error) => this.failed('no-crash', error));
    if (!settings.noOutbox) this.relays.push(new Relay(this, 'Relay1'));
    if (settings.twoRelays) this.relays.push(new Relay(this, 'Relay2'));
  }

  /** Without the lost ones. */
  get devices(): readonly Device[] {
    return this.computers.filter((one) => one instanceof Device).filter(({ phone }) => !phone.isLost);
  }

  devicesOf(person: Person): readonly Device[] {
    return this.devices.filter(({ phone }) => phone.person === person);
  }

  phoneOf(id: string): Phone | undefined {
    const computer = this.computers.find((one) => one.id === id);
    return computer instanceof Device ? computer.phone : undefined;
  }

  failed(promise: 'no-crash' | 'call-works', error: unknown): void {
    if (!(error instanceof Killed)) this.ledger.broke(promise, `${(error as Error).stack}`);
  }

  /** @returns whether the condition has come true in time */
  async until(holds: () => boolean, limitMs: number): Promise<boolean> {
    const endMs = machine.time.nowMs + limitMs;
    while (!holds() && machine.time.nowMs < endMs) await machine.time.pass(50);
    return holds();
  }

  async stopAll(): Promise<void> {
    for (const device of this.devices) await device.stop();
  }

  /** Everybody is away. */
  async wait(ms: number): Promise<void> {
    await this.stopAll();
    machine.time.jump(ms);
  }

  /** Everybody is online together, at working relays. */
  async meet(ms: number = 2 * STAY_MS): Promise<void> {
    await this.stopAll();
    await this.gather(ms);
  }

  /** Like {@link meet}, but those who are online stay so. */
  async gather(ms: number): Promise<void> {
    const { devices, ledger } = this;
    for (const relay of this.relays) await relay.mend();
    for (const device of devices) await device.open();
    await machine.time.pass(ms);
    for (const one of devices)
      for (const other of devices.filter(
        ({ phone }) => mustLink(one.phone, phone) && !lackAddresses(ledger, one.phone, phone),
      ))
        if (!(await this.until(() => one.node.peers.includes(other.id) || !other.isOn, redialMs(one, other))))
          ledger.broke('links', `${one.name} and ${other.name} are online, and get no link`);
    for (const device of devices) {
      device.look();
      const peers = device.node.peers.map((id) => this.phoneOf(id));
      device.phone.meetings.push({ tick: ledger.tick(), atMs: machine.time.nowMs, peers });
    }
  }

  log(...parts: readonly unknown[]): void {
    if (!this.#isLogged) return;
    const plain = (_: string, value: unknown): unknown => (value instanceof Error ? value.message : value);
    const text = parts.map((part) => (typeof part === 'string' ? part : JSON.stringify(part, plain))).join(' ');
    const nameOf = (id: string): string => this.computers.find((one) => one.id === id)?.name ?? id.slice(0, 4);
    this.lines.push(`${(machine.time.nowMs / SECOND).toFixed(2)} ${text.replaceAll(/[0-9a-f]{32,}/g, nameOf)}`);
  }
}

/** The pause between two dials doubles while one of the devices is offline. */
function redialMs(...ends: readonly Device[]): number {
  return Math.max(MINUTE, ...ends.map(({ uplink }) => 2 * uplink.outageMs));
}
