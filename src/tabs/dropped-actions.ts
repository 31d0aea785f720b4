/** Hands the actions of a closed tab back to the app, as the calls that would repeat them. */
import type { AgentEvent, FactEffect, MarkedData } from '../base/agent.ts';
import { GOSSIP_ITEMS_MARK, type ItemCommand } from '../marks/item-commands.ts';
import { GOSSIP_CONFIG_MARK, GOSSIP_PUBLISH_MARK } from '../marks/reserved-paths.ts';
import { TASK_MARK } from '../wrapper/intercept/interception.ts';

/** The mark of a target's event that has yet to enter `outgoing`. Only a tab's queue and its stash have it. */
export const INPUT_MARK = 'gossip-operator-input';

interface Call {
  readonly method: string;
  readonly args: readonly unknown[];
}

/** Whether the data of an action with this mark are a message to publish. */
export function isMessage(mark: string): boolean {
  return [GOSSIP_PUBLISH_MARK, TASK_MARK, INPUT_MARK].includes(mark);
}

export function droppedActionsReport(actions: readonly MarkedData[]): AgentEvent {
  const reason =
    'A tab closed while these actions waited in `outgoing`, or behind one that cannot be stored, or their `audience` names other readers in this tab. They were not performed, since they could have reached more people than were meant.';
  return { name: 'actions-dropped', reason, count: actions.length, value: actions.map(callOf) };
}

function callOf(action: MarkedData): Call {
  const { mark, data, hops } = Object(action.data) as FactEffect;
  if (isMessage(action.mark))
    return { method: 'publish', args: hops === undefined ? [mark, data] : [mark, data, hops] };
  if (action.mark === GOSSIP_CONFIG_MARK) return { method: 'configure', args: [action.data] };
  if (action.mark !== GOSSIP_ITEMS_MARK) return { method: 'poke', args: [action.mark, action.data] };
  const command = Object(data) as ItemCommand;
  if (command.type === 'withdraw') return { method: 'withdraw', args: [command.mark, command.key] };
  if (command.type === 'reply') return { method: 'reply', args: [command.address, command.mark, command.data] };
  return { method: 'remove', args: [command.address] };
}
