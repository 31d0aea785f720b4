/**
 * The node and the app as `use` lends them. A page can end before a function has run, and nobody can then know that it
 * held a block. So the calls that narrow trust print the call to use. They still take effect: no block is refused.
 */
import { variantOf } from '../base/util/public-api-facade.ts';
import type { CoreApp } from '../node/api/app-types.ts';
import type { GossipNode } from '../node/api/gossip-node.ts';
import type { Holder } from './roving-app.ts';

type Warner = Pick<Holder, 'warnOfLent'>;

const NARROWING: ReadonlySet<PropertyKey> = /* @__PURE__ */ new Set(['block', 'part', 'uninvite']);

export function lentNode(node: GossipNode, holder: Warner): GossipNode {
  const pals = new Proxy(node.pals, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== 'function') return member;
      return (...given: unknown[]): unknown => {
        if (NARROWING.has(name)) holder.warnOfLent(`node.pals.${String(name)}`, `tab.pals.${String(name)}`);
        return Reflect.apply(member, target, given);
      };
    },
  });
  return Object.defineProperty(variantOf(node, {}), 'pals', { get: () => pals });
}

export function lentApp(app: CoreApp, holder: Warner): CoreApp {
  return variantOf(app, {
    configure(change) {
      holder.warnOfLent('configure', 'app.configure');
      return app.configure(change);
    },
  });
}
