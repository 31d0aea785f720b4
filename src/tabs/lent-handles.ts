/**
 * The node and the app as `use` lends them. A page can end before a function has run, and nobody can then know that it
 * held a block. So the calls that narrow trust print the call to use. They still take effect: no block is refused.
 */
import { variantOf } from '../base/util/public-api-facade.ts';
import type { CoreApp } from '../node/api/app-types.ts';
import type { GossipNode } from '../node/api/gossip-node.ts';
import type { Holder } from './roving-app.ts';

type Warner = Pick<Holder, 'warnOfLent'>;

const NARROWING = ['pals.block', 'pals.part', 'pals.uninvite'];

export function lentNode(node: GossipNode, holder: Warner, added: readonly string[]): GossipNode {
  const calls = [...NARROWING, ...added];
  const lent = variantOf(node, {});
  for (const part of new Set(calls.map((call) => call.split('.')[0]!))) {
    const watched = new Proxy(Reflect.get(node, part) as object, {
      get(target, name) {
        const member: unknown = Reflect.get(target, name);
        if (typeof member !== 'function') return member;
        const call = `${part}.${String(name)}`;
        return (...given: unknown[]): unknown => {
          if (calls.includes(call)) holder.warnOfLent(`node.${call}`, `tab.${call}`);
          return Reflect.apply(member, target, given);
        };
      },
    });
    Object.defineProperty(lent, part, { get: () => watched });
  }
  return lent;
}

export function lentApp(app: CoreApp, holder: Warner): CoreApp {
  return variantOf(app, {
    configure(change) {
      holder.warnOfLent('configure', 'app.configure');
      return app.configure(change);
    },
  });
}
