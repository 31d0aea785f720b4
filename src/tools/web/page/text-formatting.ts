/** Formats numbers, times, sizes and lists of names for the page. */
import { config, nameOf } from './ui-state.ts';

const number = new Intl.NumberFormat('en');
const conjunction = new Intl.ListFormat('en');
const clock = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' });
const date = new Intl.DateTimeFormat('en-GB', { weekday: 'long', day: 'numeric', month: 'long' });
const DAY_MS: number = 24 * 60 * 60 * 1_000;
const MAX_NAMES = 5;

export function count(value: number): string {
  return number.format(value);
}

export function times(value: number, one: string, several: string): string {
  return `${count(value)} ${value === 1 ? one : several}`;
}

export function time(at: number): string {
  return clock.format(at);
}

export function day(at: number): string {
  const name = date.format(at);
  return name === date.format(Date.now()) ? 'Today' : name === date.format(Date.now() - DAY_MS) ? 'Yesterday' : name;
}

export function bytes(value: number): string {
  if (value < 1_000) return `${value} B`;
  return value < 1_000_000 ? `${(value / 1_000).toFixed(1)} kB` : `${(value / 1_000_000).toFixed(1)} MB`;
}

/** Joins peers' names, and abbreviates a long list. */
export function list(peers: readonly string[]): string {
  const names = peers.map(nameOf).sort((a, b) => a.localeCompare(b));
  return conjunction.format(
    names.length <= MAX_NAMES + 1 ? names : [...names.slice(0, MAX_NAMES), `${names.length - MAX_NAMES} others`],
  );
}

/** Maps the hops that a message has left to a colour intensity: 1 at its author, and less after each hop. */
export function heat(left: number): number {
  return Math.max(0, Math.min(1, (left + 1) / (config.value.hops + 1)));
}
