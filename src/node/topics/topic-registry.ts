/** The registry of the topics that a node has joined, which implements `node.join`. */
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import type { AloneReason } from '../../base/delivery-trace-types.ts';
import type { SharedTopic, TopicsPort } from './shared-topic.ts';
import type { JoinOptions, Topic } from './topic-types.ts';

/** The topic code loads on demand, so an app without topics never pays for it. */
const load = /* @__PURE__ */ lazily(() => import('./topic-chunk.ts'));

export class TopicRegistry {
  readonly #port: TopicsPort;
  readonly #joined = new Map<string, SharedTopic>();
  /** Topics that are closing. Joining one again waits until it has closed. */
  readonly #leaving = new Map<string, Promise<void>>();
  #closed = false;

  constructor(port: TopicsPort) {
    this.#port = port;
  }

  /** @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_BAD_ADDRESS`, `HEARSAY_CLOSED`, and what `node.run` throws */
  async join(given: JoinOptions): Promise<Topic> {
    const { checkJoin, SharedTopic: Shared, TopicHandle } = await load();
    const options = await checkJoin(given, this.#port.limits, this.#port.schemes);
    if (this.#closed) throw closed();
    // Before the overlay starts, which forgets the members in a private network that nothing names.
    const disconnect = this.#port.contact(options.bootstrap);
    const shared = this.#shared(options.name, Shared);
    // Keeps the topic open until there is a handle, even if others leave.
    const joining = {};
    shared.hold(joining);
    try {
      await shared.ready();
      if (shared.isClosed) throw closed();
      const handle = new TopicHandle(shared, options, this.#port.limits, disconnect);
      shared.hold(handle);
      return handle;
    } catch (error) {
      disconnect();
      throw error;
    } finally {
      void shared.release(joining);
    }
  }

  /** Tells a topic why its overlay dropped a neighbour. */
  neighborDown(name: string, peer: PeerId, reason: string): void {
    this.#joined.get(name)?.neighborDown(peer, reason);
  }

  /** Tells a topic why it has no neighbour. */
  alone(name: string, reason: AloneReason): void {
    this.#joined.get(name)?.alone(reason);
  }

  /** Leaves all topics. Safe to call twice. */
  async close(): Promise<void> {
    this.#closed = true;
    await Promise.all([...this.#joined.values()].map((shared) => shared.close()));
    await Promise.all(this.#leaving.values());
  }

  #shared(name: string, Shared: typeof SharedTopic): SharedTopic {
    const joined = this.#joined.get(name);
    if (joined !== undefined) return joined;
    const shared: SharedTopic = new Shared(name, this.#port, this.#leaving.get(name), (over) => {
      if (this.#joined.get(name) === shared) this.#joined.delete(name);
      this.#leaving.set(name, over);
      void over.then(() => {
        if (this.#leaving.get(name) === over) this.#leaving.delete(name);
      });
    });
    this.#joined.set(name, shared);
    return shared;
  }
}

function closed(): HearsayError {
  return new HearsayError('HEARSAY_CLOSED', { field: 'node', message: 'The node is closed.' });
}
