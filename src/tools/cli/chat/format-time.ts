/** Formats timestamps for the terminal. */
const clock = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' });
const date = new Intl.DateTimeFormat('en-GB', { weekday: 'long', day: 'numeric', month: 'long', year: 'numeric' });
const DAY_MS: number = 24 * 60 * 60 * 1_000;

/** @returns a text such as `Yesterday, 18:20` */
export function formatTime(at: number, nowMs: number): string {
  const day = date.format(at);
  const name = day === date.format(nowMs) ? 'Today' : day === date.format(nowMs - DAY_MS) ? 'Yesterday' : day;
  return `${name}, ${clock.format(at)}`;
}
