/** A node founds groups under protocol v3 only. Tests of v2, which 0.12 can found, change the record that it saves. */
import { implementationOf } from '../../../../src/base/util/public-api-facade.ts';
import type { HearsayNode } from '../../../../src/index.ts';
import type { Node } from '../../../../src/full/node.ts';

export interface Founding {
  /** The protocol version of the groups that the node founds. */
  readonly groupProtocol?: 2 | 3 | undefined;
}

/** Lets a node of this release found its groups under that version, until it closes. */
export function foundingUnder<One extends HearsayNode>(version: Founding['groupProtocol'], node: One): One {
  if (version !== 2) return node;
  const { registry } = (implementationOf(node) as Node)['part'].manager!;
  const save = registry.save.bind(registry);
  registry.save = (name, group) => {
    // The record of a joined or an upgraded group has further fields.
    const isFounded = group !== undefined && Object.keys(group).join() === 'creator,secret,rules';
    return save(name, isFounded && !registry.groups.has(name) ? { ...group, rules: version } : group);
  };
  return node;
}
