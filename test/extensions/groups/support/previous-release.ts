/** Devices of a `Timed` world that run a real node of the previous release, which still runs group protocol v1. */
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import { newSecret } from '../../../../src/extensions/groups/keys/keyring.ts';
import type { HearsayNode, NodeOptions } from '../../../../src/index.ts';
import { startNode, type Node } from '../../../../src/full/node.ts';
import { fileOf, PREVIOUS, versionOf } from '../../../support/version.ts';
import type { Device, Timed } from './timed.ts';
import type { Founding } from './under-v2.ts';

let previousImplementationOf: typeof implementationOf = (facade) => facade;

/** Loads all its parts, since virtual time does not wait for a file. */
export async function previousStartNode(): Promise<typeof startNode> {
  const folder = dirname(await fileOf(PREVIOUS));
  for (const name of readdirSync(folder).filter((one) => one.endsWith('.mjs'))) {
    const part = (await import(pathToFileURL(join(folder, name)).href)) as {
      implementationOf?: typeof implementationOf;
    };
    previousImplementationOf = part.implementationOf ?? previousImplementationOf;
  }
  return (await versionOf(PREVIOUS, 'node/node')).startNode;
}

/** The object behind a node or a group of either release. */
export function implementationIn(facade: object): object {
  return previousImplementationOf(implementationOf(facade));
}

export async function oldDevice(
  world: Timed,
  name: string,
  options: Partial<NodeOptions> & Founding = {},
): Promise<Device> {
  return world.device(name, options, await previousStartNode());
}

/** Saves the group "trip" as 0.1 did, without a version. Close the node then, and start 0.12 on its data. */
export function saveGroupOfV1(node: HearsayNode): Promise<void> {
  const { registry } = (implementationOf(node) as Node)['part'].manager!;
  return registry.save('trip', { creator: node.id, secret: newSecret() });
}

/** A device on 0.12 that is alone in a group of v1. */
export async function founderOfV1(world: Timed, name: string, options: Partial<NodeOptions> = {}): Promise<Device> {
  const device = await world.device(name, options);
  await saveGroupOfV1(device.node);
  await device.stop();
  device.startNode = await previousStartNode();
  return device.start(options);
}

/** A group of v1 whose members all run 0.12. The first one has let the others in. */
export async function groupOfV1<Names extends readonly string[]>(
  world: Timed,
  ...names: Names
): Promise<{ -readonly [I in keyof Names]: Device }> {
  const all = [await founderOfV1(world, names[0]!)];
  for (const name of names.slice(1)) all.push(await (await oldDevice(world, name)).join(all[0]!));
  return all as { -readonly [I in keyof Names]: Device };
}

/** Restarts the devices with this release. */
export async function update(world: Timed, ...devices: readonly Device[]): Promise<void> {
  for (const device of devices) {
    await device.stop();
    device.startNode = startNode;
    await device.start();
  }
  await world.settle();
}
