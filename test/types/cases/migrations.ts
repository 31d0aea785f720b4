import { createStore } from 'zustand/vanilla';
import { withGossip, type Migrations } from '../../../src/index.ts';
import { share } from '../../../src/integrations/share/index.ts';
import { zustandState } from '../../../src/integrations/stores/index.ts';

const store = createStore(() => ({ tags: [] as string[], filter: '' }));
const first = { up: (data: { label: string }) => ({ tag: data.label }) };
const second = { up: (data: { tag: string }) => ({ tags: [data.tag] }) };
const migrations: Migrations<{ tags: string[] }> = [first, second];
const listed = [first, second];
const page = { name: 'app', relay: 'wss://relay.example' };

withGossip(store, { state: zustandState(['tags']), migrations });
withGossip(store, { state: zustandState(['tags']), migrations: listed });
withGossip(store, { state: zustandState(['tags']), migrations: [] });
withGossip(store, { state: zustandState(['tags']), migrations: [first, { up: (d, idOf) => ({ tags: [idOf(d)] }) }] });
withGossip(store, { state: zustandState(['tags']), migrations: [second, first] }); // expect: TS2769
withGossip(store, { state: zustandState({ tags: [''] }), migrations: [first] }); // expect: TS2769
share({ ...page, store, state: zustandState(['tags']), migrations: [first, second] });
share({ ...page, store, state: zustandState(['tags']), migrations: [first] }); // expect: TS2322
share({ ...page, keys: ['tag'], migrations: [first] });
