/** A host with a disk, and a whole node on it: today's, or one of the previous release. */
import { EventEmitter } from 'node:events';
import type { Clock } from '../../../src/base/clock.ts';
import { seededRandom } from '../../../src/base/random.ts';
import type { NodeEvent } from '../../../src/network/peers/node-events.ts';
import type { HearsayNode } from '../../../src/full/hearsay-node.ts';
import type { NodeOptions } from '../../../src/full/node-options.ts';
import { relayConfig } from '../../../src/tools/cli/relay/options.ts';
import { Disk } from '../machine/disk.ts';
import { machine } from '../machine/machine.ts';
import * as earlier from './earlier-release.ts';
import { Host } from './host.ts';
import type { Internet } from './internet.ts';
import { runMemberApp, type MemberApp, type MemberListener } from './member-app.ts';
import type { HostPlan } from './plan.ts';
import * as present from './present-release.ts';

const PORT = 7700;
/** The defaults of `hearsay relay`. */
const LIMITS = { maxUsers: 2_000, maxCircuits: 8_000, maxCircuitsPerUser: 64, maxSocketsPerAddress: 512, maxRate: 512 };
const RELAY = { port: PORT, host: '::', proxy: [], metricsHost: '127.0.0.1', ...LIMITS };

export class Computer extends Host {
  node: HearsayNode | undefined;
  isOpen = false;
  readonly id: string;
  readonly isEarlier: boolean;
  readonly heard = new Set<string>();
  /** The addresses that its node has found on its interfaces. */
  readonly ipsSoFar = new Set<string>();
  /** The lines that its apps have reported as `superseded`. */
  superseded = 0;
  /** By topic. */
  readonly neighbours = new Map<string, Set<string>>();
  /** The apps in which it is a member, by topic. */
  readonly rooms = new Map<string, MemberApp>();
  listenerOf: ((topic: string) => MemberListener) | undefined;
  /** Sees each message of a link, once it is decrypted. */
  onPlaintext: ((message: Uint8Array) => void) | undefined;
  onLinkDown: (peer: string) => void = () => undefined;
  onEvent: (event: NodeEvent) => void = () => undefined;
  /** Called at the first delivery of each line of an app. */
  onLine: (text: string) => void = () => undefined;
  readonly #internet: Internet;
  readonly #release: typeof present;
  readonly #seed = machine.fill(new Uint8Array(32));
  readonly #disk = new Disk();
  readonly #publishers = new Map<string, (text: string) => Promise<unknown>>();
  #end: (() => void) | undefined;

  /** @param isEarlier runs the previous release, whatever the plan says */
  constructor(plan: HostPlan, internet: Internet, isEarlier = false) {
    super(plan, internet.hosts.length);
    internet.hosts.push(this);
    this.#internet = internet;
    this.isEarlier = isEarlier || plan.isEarlier === true;
    this.#release = this.isEarlier ? earlier : present;
    this.id = this.#release.identityFromSeed(this.#seed).id;
  }

  get isOn(): boolean {
    return this.node !== undefined;
  }

  get hasFriends(): boolean {
    return (this.node?.pals.targets().length ?? 0) > 0;
  }

  get url(): string {
    return `ws://${this.plan.dns ?? this.ips[0]}:${PORT}`;
  }

  async start(): Promise<void> {
    if (this.isOn) return;
    const { name, server } = this.plan;
    const { identityFromSeed, Links, startNode } = this.#release;
    const sockets = this.#internet.socketsOf(this);
    const { now, after } = machine.time.clockOf(this.index + 1);
    let isAlive = true;
    const clock: Clock & { isVirtual: true } = {
      isVirtual: true,
      now,
      after: (ms, run) => after(ms, () => isAlive && machine.guarded(run)),
    };
    this.#end = () => {
      isAlive = false;
      sockets.end();
    };
    machine.disks.set(name, this.#disk);
    const relay = server === 'relay' ? relayConfig({ ...RELAY, url: this.url }) : undefined;
    const { onWake, onHost } = this.#seams;
    const onPlaintext = (message: Uint8Array): void => this.onPlaintext?.(message);
    const transports = [Object.assign(sockets, { onWake })];
    const given = { dir: name, identity: identityFromSeed(this.#seed), transports, direct: false, clock };
    this.node = await machine.time.until(
      startNode({ ...given, ...(relay?.node ?? this.#options) }, relay?.limits, {
        random: seededRandom(`node ${name} ${machine.random.below(2 ** 32)}`),
        newSecret: () => machine.fill(new Uint8Array(32)),
        makeLinks: (options) => Object.assign(new Links(Object.assign(options, { onWake, onPlaintext })), { onHost }),
      }),
    );
    this.node.events$.subscribe((event) => isAlive && this.#saw(event));
  }

  /** Opens the plan's topics. @param hasFriends also runs an app among friends */
  async open(hasFriends: boolean): Promise<void> {
    const { node } = this;
    if (node === undefined || this.isOpen) return;
    this.isOpen = true;
    if (hasFriends && this.plan.server !== 'relay') await this.#run(node, 'friends', { hops: 1 });
    for (const [name, way] of Object.entries(this.plan.topics)) {
      const trust = { ...(way !== 'tell' && { hear: 'anybody' }), ...(way !== 'hear' && { tell: 'anybody' }) };
      const isMember = way === 'both' && this.plan.hasPresence === true && !this.isEarlier;
      if (!name.startsWith('app')) await this.#join(node, name);
      else await (isMember ? this.#enter(node, name) : this.#run(node, name, { hops: 15, ...trust }));
    }
  }

  say(topic: string, text: string): void {
    this.#publishers.get(topic)?.(text).catch(machine.uncaught);
  }

  /** Changes networks while it runs. */
  roam(): void {
    this.moves += 1;
    for (const wake of [...this.wakers]) machine.guarded(wake);
  }

  async stop(): Promise<void> {
    if (this.node !== undefined) await machine.time.until(this.node.close());
    this.kill();
  }

  kill(): void {
    this.#end?.();
    this.#end = undefined;
    this.#disk.process += 1;
    this.node = undefined;
    this.isOpen = false;
    for (const all of [this.wakers, this.neighbours, this.rooms, this.#publishers]) all.clear();
  }

  /** See `SEAMS` in reach-pool.ts. */
  get #seams(): { onWake(run: () => void): () => void; onHost<T>(run: () => T): T } {
    return {
      onWake: (run) => {
        this.wakers.add(run);
        return () => this.wakers.delete(run);
      },
      onHost: (run) => {
        machine.localHosts = [...this.ips, ...(this.hasContainer ? ['172.17.0.1'] : [])];
        for (const ip of machine.localHosts) this.ipsSoFar.add(ip);
        return run();
      },
    };
  }

  get #bootstrap(): readonly string[] {
    const named = (this.#internet.hosts as Computer[]).filter(({ plan }) => this.plan.bootstrap.includes(plan.name));
    return [...new Set(named.map(({ url }) => url))];
  }

  get #options(): NodeOptions {
    const { kind, listen, announces, relaysForAnybody, namesInJoin } = this.plan;
    return {
      ...(kind === 'page' && { listen: false }),
      ...(listen !== undefined && { listen: `ws://${listen === 'own-ip' ? this.ips[0] : '0.0.0.0'}:${PORT}` }),
      ...(announces === true && { announce: this.url }),
      ...(relaysForAnybody === true && { relay: 'anybody' }),
      ...(namesInJoin !== true && { bootstrap: this.#bootstrap }),
    };
  }

  #saw(event: NodeEvent): void {
    if (event.type === 'neighbor-down') this.neighbours.get(event.topic)?.delete(event.peer);
    if (event.type === 'neighbor-up')
      this.neighbours.set(event.topic, (this.neighbours.get(event.topic) ?? new Set<string>()).add(event.peer));
    if (event.type === 'link-down') this.onLinkDown(event.peer);
    this.onEvent(event);
  }

  readonly #hear = (text: string): void => {
    if (!this.heard.has(text)) this.onLine(text);
    this.heard.add(text);
  };

  readonly #count = ({ value }: { readonly value?: unknown }): void => {
    this.superseded += Number(value === 'superseded');
  };

  async #enter(node: HearsayNode, name: string): Promise<void> {
    const member = await runMemberApp(node, name, this.#hear, this.listenerOf!(name));
    member.app.events$.subscribe(this.#count);
    this.rooms.set(name, member);
    this.#publishers.set(name, (text) => member.app.publish('line', text));
  }

  async #run(node: HearsayNode, name: string, config: object): Promise<void> {
    const emitter = new EventEmitter().on('line', this.#hear);
    const agent = this.#release.withGossip(emitter, { events: { line: { schema: String } }, ...config });
    const app = await machine.time.until(node.run(name, agent));
    app.events$.subscribe(this.#count);
    this.#publishers.set(name, (text) => app.publish('line', text));
  }

  async #join(node: HearsayNode, name: string): Promise<void> {
    const bootstrap = this.plan.namesInJoin === true ? this.#bootstrap : [];
    const topic = await machine.time.until(node.join({ name, bootstrap }));
    topic.messages$.subscribe((bytes) => this.heard.add(Buffer.from(bytes).toString()));
    this.#publishers.set(name, (text) => topic.gossip(Buffer.from(text)));
  }
}
