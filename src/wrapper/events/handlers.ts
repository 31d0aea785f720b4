/** `handlers`: makes a port of an object whose methods send and receive. */
import type { Mark } from '../../base/agent.ts';
import { expect } from '../../base/errors.ts';
import type { EndedItem } from '../../marks/item-types.ts';
import { kindOf } from '../../marks/payload-cbor-encoder.ts';
import type { Message } from '../intercept/operator-types.ts';
import { expectReplaceable } from '../replace-method.ts';
import { PORT_HOOKS } from './event-ports.ts';
import { HandlerObject, ifResolvedMissing, type Route } from './handler-object.ts';
import type { HandlerMethods, HandlersPort, StatingIfResolved } from './target-types.ts';

/**
 * Makes a target for `withGossip` of an object with handler methods. While the app runs, each call of an event's `send`
 * method is shared, and friends' events call its `receive` method, with the sender after the declared arguments.
 * @param methods for each event: `{ send, receive }`, either of these, or the name of one method that does both.
 *   A `send` that returns a promise needs `ifResolved`. Under `key`, `ended` names the method that learns of
 *   withdrawn and expired items
 * @param options with `waits: false`, the next delivery does not wait for a handler's promise
 * @throws HearsayError `HEARSAY_BAD_CONFIG` for a method that is missing, cannot be replaced, or lacks `ifResolved`
 * @category Basics
 * @example
 * const target = handlers(chat, { line: { send: 'send', receive: 'onMessage' } });
 * await node.run('chat', withGossip(target, { events: { line: z.string() }, hops: 2 }));
 * chat.send('hello');
 */
export function handlers<T extends object, const M extends HandlerMethods<T>>(
  object: T,
  methods: M & NoInfer<StatingIfResolved<T, M>>,
  options: { readonly waits?: boolean | undefined } = {},
): HandlersPort<T, M> {
  expect(Object(object) === object, 'object', 'to be an object with handler methods', kindOf(object));
  expect(kindOf(options) === 'an object', 'options', 'to be an object', kindOf(options));
  const { waits = true, ...others } = options;
  expect(Object.keys(others).length === 0, 'options', 'to have only `waits`', Object.keys(others).join(', '));
  expect(typeof waits === 'boolean', 'waits', 'to be true or false', waits);
  const wrapped = new HandlerObject(object, routesOf(object, methods));
  const port = {
    echoes: false,
    waits,
    subscribe: (share: (event: Message) => void) => wrapped.subscribe(share),
    next: (event: Message) => wrapped.next(event),
    ended: (item: EndedItem) => wrapped.ended(item),
    [PORT_HOOKS]: wrapped,
  };
  return port;
}

function routesOf(object: object, methods: object): ReadonlyMap<Mark, Route> {
  const isTable = kindOf(methods) === 'an object' && Object.keys(methods).length > 0;
  const example = "`{ line: { send: 'send', receive: 'onMessage' } }`";
  expect(isTable, 'methods', `to name the methods of each event, as in ${example}`, kindOf(methods));
  const routes = new Map<Mark, Route>();
  for (const [mark, given] of Object.entries(methods)) {
    const field = `methods.${mark}`;
    const route = routeOf(object, field, given);
    const isTaken = route.send !== undefined && [...routes.values()].some(({ send }) => send === route.send);
    expect(!isTaken, field, 'to have a sending method of its own. Make one event of both, with `args`', route.send);
    if (route.send !== undefined && route.ifResolved === undefined && isAsync(Reflect.get(object, route.send)))
      throw ifResolvedMissing(mark, route.send);
    routes.set(mark, route);
  }
  return routes;
}

function isAsync(method: unknown): boolean {
  return Object.prototype.toString.call(method) === '[object AsyncFunction]';
}

function routeOf(object: object, field: string, given: unknown): Route {
  const fields = typeof given === 'string' ? { send: given, receive: given } : (Object(given) as Partial<Route>);
  const { send, receive, ended, sender = true, ifResolved, ...others }: Partial<Route> = fields;
  const isValid = (send ?? receive) !== undefined && typeof sender === 'boolean' && Object.keys(others).length === 0;
  expect(isValid, field, 'to be the name of a method, or `{ send, receive, sender }`', given);
  const fits = ifResolved === undefined || ifResolved === false || (ifResolved === true && send !== undefined);
  expect(fits, `${field}.ifResolved`, 'to be true or false, beside `send`', ifResolved);
  for (const name of [send, receive, ended]) {
    const isMethod = typeof name === 'string' && typeof Reflect.get(object, name) === 'function';
    expect(name === undefined || isMethod, field, 'to name a method of the object', name);
  }
  if (send !== undefined) expectReplaceable(object, send, field);
  return { send, receive, ended, sender, ifResolved };
}
