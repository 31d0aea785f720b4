/**
 * A collapsed table that accompanies the page's drawing of the friend graph. It lists each peer's metrics, and this
 * node's recent events, such as links that opened or closed.
 */
import type { VNode } from 'preact';
import type { ActivityEntry, PersonView } from '../../page-protocol.ts';
import { all, activity, selectPerson, nameOf, people, person, roundTrips } from '../ui-state.ts';
import { bytes, count, time } from '../text-formatting.ts';

export function StatsTable(): VNode | null {
  if (people.value.length === 0) return null;
  const rows = [...people.value].sort((a, b) => a.name.localeCompare(b.name));
  const sum = (read: (one: PersonView) => number): number => rows.reduce((total, one) => total + read(one), 0);
  return (
    <details class="people">
      <summary>Numbers</summary>
      <table>
        <caption class="hidden">Your friends in numbers</caption>
        <thead>
          <tr>
            <th scope="col">Friend</th>
            <th scope="col" class="wide">
              Connection
            </th>
            <th scope="col">Told</th>
            <th scope="col">Heard from</th>
            <th scope="col" title="The friend had the message already">
              Copies avoided
            </th>
            <th scope="col" class="wide">
              Data out, in
            </th>
            <th scope="col" class="wide">
              Round trip
            </th>
            <th scope="col">Waiting</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((one) => (
            <Row key={one.id} of={one} />
          ))}
        </tbody>
        <tfoot>
          <tr>
            <th scope="row">All of “{all.value?.app}”</th>
            <td class="wide" />
            <td>{count(sum(({ told }) => told))}</td>
            <td>{count(sum(({ heard }) => heard))}</td>
            <td>{count(sum(({ spared }) => spared))}</td>
            <td class="wide">
              {bytes(sum(({ link }) => link?.sentBytes ?? 0))}, {bytes(sum(({ link }) => link?.receivedBytes ?? 0))}
            </td>
            <td class="wide" />
            <td>{count(sum(({ waiting }) => waiting))}</td>
          </tr>
        </tfoot>
      </table>
      <ul>
        {[...activity.value].reverse().map((one) => (
          <ActivityRow key={`${one.peer} ${one.text}`} of={one} />
        ))}
      </ul>
    </details>
  );
}

function ActivityRow({ of: { at, peer, text, count: times, isTrouble } }: { readonly of: ActivityEntry }): VNode {
  return (
    <li class={isTrouble ? 'trouble' : ''}>
      <time>{time(at)}</time> {peer === undefined ? '' : `${nameOf(peer)} `}
      {text}
      {times > 1 && `, ${times} times`}
    </li>
  );
}

function Row({ of }: { readonly of: PersonView }): VNode {
  const { id, name, link, told, heard, spared, waiting } = of;
  return (
    <tr class={link === undefined ? 'away' : ''} aria-selected={person.value === id} onClick={() => selectPerson(id)}>
      <th scope="row">
        <button class="text" onClick={() => selectPerson(id)}>
          {name}
        </button>
      </th>
      <td class="wide">{connectionOf(of)}</td>
      <Count of={told} />
      <Count of={heard} />
      <Count of={spared} />
      <td class="wide">{link !== undefined && `${bytes(link.sentBytes)}, ${bytes(link.receivedBytes)}`}</td>
      <td class="wide">{link !== undefined && <Sparkline values={roundTrips.value.get(id) ?? []} />}</td>
      <Count of={waiting} />
    </tr>
  );
}

function connectionOf({ relation, link }: PersonView): string {
  if (relation === 'asks') return 'wants to hear you';
  if (link === undefined) return 'away';
  return link.via === undefined ? 'direct' : `through ${link.via === '' ? 'a friend' : nameOf(link.via)}`;
}

function Count({ of }: { readonly of: number }): VNode {
  return <td class={of === 0 ? 'nil' : ''}>{count(of)}</td>;
}

/** Draws a peer's latest round-trip times. */
function Sparkline({ values }: { readonly values: readonly number[] }): VNode | null {
  const latest = values.at(-1);
  if (latest === undefined) return null;
  const most = Math.max(1, ...values);
  const points = values.map(
    (value, index) => `${(index / Math.max(1, values.length - 1)) * 56 + 2},${18 - (value / most) * 15}`,
  );
  return (
    <span class="spark">
      {values.length > 2 && (
        <svg width="60" height="20" aria-hidden="true">
          <polyline points={points.join(' ')} />
        </svg>
      )}
      {latest < 10 ? latest.toFixed(1) : Math.round(latest)} ms
    </span>
  );
}
