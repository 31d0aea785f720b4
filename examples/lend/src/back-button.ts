/**
 * Lets Back close a sheet. A sheet gets an entry in the browser's history, which stays for the next sheet: removing it
 * would be a navigation, and could cancel one of the user's.
 */
const [SHEET, BELOW] = ['sheet', 'below-sheet'];

export function catchBack(): void {
  // All frames of a page share one history.
  if (history.state === SHEET || top !== self) return;
  const { href, pathname, search } = location;
  history.replaceState(BELOW, '', pathname + search);
  history.pushState(SHEET, '', href);
}

addEventListener('popstate', ({ state }) => {
  if (state !== BELOW) return;
  const sheets = document.querySelectorAll('dialog');
  if (sheets.length === 0) history.back();
  else sheets.forEach((sheet) => sheet.close());
});
