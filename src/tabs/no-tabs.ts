/** The counterpart of browser-tabs.ts in Node, which has no tabs. */
import type { Tabs, TabsListener } from './tab-types.ts';

export function joinTabs<Message>(_dir: string, _listener: TabsListener<Message>): Tabs<Message> | undefined {
  return undefined;
}
