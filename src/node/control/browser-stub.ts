/**
 * The browser's stub of the control socket. `#control` in package.json picks this file there, and server.ts on Node.
 */
import type { ControlServer, NodeParts } from './control-socket-node-interface.ts';

export function openControl(_dir: string, _parts: NodeParts): Promise<ControlServer | undefined> {
  return Promise.resolve(undefined);
}

/** On Node, this id tells a node's directory from a copy of it. A browser has no such directory, and so no id. */
export function folderId(_dir: string): Promise<string | undefined> {
  return Promise.resolve(undefined);
}
