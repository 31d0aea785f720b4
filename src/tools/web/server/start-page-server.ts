/** `showPage`: wires a node, the demo and the web page's server together. */
import { isObservable } from 'rxjs';
import { expectOptions } from '../../../base/argument-checks.ts';
import { expect, type HearsayError } from '../../../base/errors.ts';
import type { App } from '../../../node/api/app-types.ts';
import { PAGE, type PageAddress } from '../../../extensions/control/controlled-node.ts';
import type { HearsayNode } from '../../../full/hearsay-node.ts';
import { gossiper } from '../../gossiper.ts';
import { SavedGossipMessages } from '../saved-gossip-messages.ts';
import { pageFiles } from './static-files.ts';
import type { ShownApp } from '../gossip-app-observer.ts';
import { friendPageOf } from './friend-page.ts';
import { DisplayNames } from '../display-names.ts';
import { NodeBackend } from '../node-backend.ts';
import { randomBytes } from 'node:crypto';
import { save, type Agent } from '../../../base/agent.ts';
import { serve } from './page-server.ts';
import { DemoModeToggle } from '../demo-mode-toggle.ts';
import { DEFAULT_CHAT } from '../default-gossip-app.ts';

/** The page's default TCP port is fixed, so that an open page finds the node again after a restart. */
const USUAL_PORT = 7780;
const MAX_PORT = 65_535;

/** Options of {@link showPage}. @beta */
export interface PageOptions {
  /**
   * The app whose messages the page shows. A line that you write there, outside of groups and of the practice network,
   * reaches it as `app.poke('say', text)`.
   * @defaultValue the talk among friends of `hearsay up --web`
   */
  readonly app?: ShownApp;
  /** The port of the page, on 127.0.0.1. @defaultValue 7780, or a free one if that is taken or reserved */
  readonly port?: number;
  /**
   * With `true`, the page begins with thirteen simulated friends, if you have no mutual pal yet.
   * @defaultValue `false`
   */
  readonly practise?: boolean;
}

/** A web page that is being served to browsers on this machine. @beta */
export interface ShownPage extends AsyncDisposable {
  /**
   * The address to open. It contains a key: anybody who has it can read everything, speak as you, and make friends. The
   * key stays the same as long as you keep `dir`.
   */
  readonly url: string;
  /** Returns the page's URL, and a new single-use URL without the key. @internal */
  newAddress(): PageAddress;
  /** Stops the server, as `await using` does. The node runs on, and so does an `app` that you gave. */
  close(): Promise<void>;
}

/**
 * Shows a node in a page: its friends, how messages travel, and why somebody did not get one.
 * @beta
 * @example
 * const { url } = await showPage(node);
 * console.log(`Open ${url}`);
 * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_PORT_IN_USE`, and `HEARSAY_ALREADY_RUNNING` if the node has a
 *   page already
 */
export async function showPage(node: HearsayNode, options: PageOptions = {}): Promise<ShownPage> {
  check(node, options);
  const { port, practise = false } = options;
  // A given app is running already, so nothing may be awaited before `NodeBackend` subscribes to it.
  const own =
    options.app === undefined
      ? await node.run(
          DEFAULT_CHAT.app,
          gossiper(DEFAULT_CHAT.config, () => undefined),
        )
      : undefined;
  const app = options.app ?? own!;
  const names = new DisplayNames(node);
  // The friend page runs only the default chat, so it is not offered for another app.
  const friendPage = async (): Promise<string | undefined> =>
    app.name === DEFAULT_CHAT.app ? friendPageOf(node) : undefined;
  const source = new NodeBackend({ node, app, names, frame: { canPractise: true }, friendPage });
  const shown = new DemoModeToggle(node, source, app.name, practise && node.pals.mutuals().length === 0);
  let keyStore: App | undefined;
  let archive: SavedGossipMessages | undefined;
  let newAddress: (() => PageAddress) | undefined;
  const end = async (): Promise<void> => {
    await Promise.all([shown.close(), names.close(), own?.close(), keyStore?.close(), archive?.close()]);
  };
  try {
    await names.start(() => source.refreshSoon());
    archive = await SavedGossipMessages.open(node, app.name);
    source.useArchive(archive);
    const files = await pageFiles('page');
    keyStore = await node.run(
      PAGE,
      pageAgent(() => newAddress?.()),
    );
    const key = keyStore.peek(KEY) as string;
    await source.ready();
    const served = await serve(port ?? USUAL_PORT, key, files, shown).catch((error: HearsayError) => {
      // The usual port may also be reserved, as Hyper-V does with whole ranges.
      if (port !== undefined) throw error;
      return serve(0, key, files, shown);
    });
    const close = async (): Promise<void> => {
      await served.close();
      await end();
    };
    const origin = `http://127.0.0.1:${served.port}`;
    // In the fragment, the key reaches no request, log or referrer.
    const url = `${origin}/#${key}`;
    newAddress = () => ({ url, urlOnce: origin + served.newTicket() });
    return { url, newAddress, close, [Symbol.asyncDispose]: close };
  } catch (error) {
    await end();
    throw error;
  }
}

function check(node: HearsayNode, options: PageOptions): void {
  expect(typeof node?.run === 'function', 'node', 'to be a node from `createNode`', typeof node);
  expectOptions(options, ['app', 'port', 'practise']);
  const { app, port = 0, practise = false } = options;
  expect(
    app === undefined || isObservable(app?.received$),
    'app',
    'to be a running app under `withGossip`',
    typeof app,
  );
  expect(
    Number.isInteger(port) && port >= 0 && port <= MAX_PORT,
    'port',
    `to be an integer from 0 to ${MAX_PORT}`,
    port,
  );
  expect(typeof practise === 'boolean', 'practise', 'to be a boolean', practise);
}

const KEY_BYTES = 16;
const KEY = '/key';

/** The key lasts as long as the node's directory, so an open page reconnects after a restart. */
function pageAgent(address: () => PageAddress | undefined): Agent {
  return {
    onInit: () => save('key', randomBytes(KEY_BYTES).toString('base64url')),
    onPeek: (path, { saved }) => (path === KEY ? saved.get('key') : address()),
  };
}
