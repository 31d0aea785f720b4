/** Drawings that stand for the photos of things to lend, as SVG. */
const scene = (wall: string, floor: string, thing: string): string =>
  `<svg xmlns="http://www.w3.org/2000/svg" width="1600" height="1200" viewBox="0 0 160 120" stroke-linecap="round">
    <path d="M0 0h160v120H0z" fill="${wall}"/><path d="M0 94h160v26H0z" fill="${floor}"/>${thing}</svg>`;

export const DRAWINGS: Readonly<Record<'tent' | 'ladder' | 'bike' | 'drill' | 'keys' | 'guitar', string>> = {
  tent: scene(
    '#bfe0ee',
    '#7fb069',
    `<circle cx="132" cy="26" r="11" fill="#fff3bf"/><path d="M0 94V74l30-28 34 34 40-24 56 38z" fill="#9cc3c4"/>
    <path d="M64 38l44 4 34 56-42 6z" fill="#d9622b"/><path d="M64 38l36 66H24z" fill="#f28c3c"/>
    <path d="M64 58l15 46H48z" fill="#5b2e1a"/>`,
  ),
  ladder: scene(
    '#f3dfc1',
    '#c9a27a',
    `<path d="M92 18l22 82" stroke="#6d7b87" stroke-width="4"/>
    <path d="M70 18L46 104M92 18l-14 88M66 36h22M61 54h24M56 72h26M51 90h28" stroke="#4f7ca3" stroke-width="4.5"/>
    <path d="M68 17h27" stroke="#d1495b" stroke-width="7"/><path d="M122 86h18v20h-18z" fill="#fff"/>
    <path d="M122 92h18v8h-18z" fill="#2a9d8f"/>`,
  ),
  bike: scene(
    '#d9ead3',
    '#a9b3ad',
    `<g fill="none" stroke="#2f3a3f" stroke-width="4"><circle cx="44" cy="80" r="22"/><circle cx="118" cy="80" r="22"/>
    <path d="M44 80l22-32h42L76 80zM76 80L63 40M118 80l-14-46" stroke="#d1495b" stroke-linejoin="round"/>
    <path d="M55 38h16M104 34l-9-5h-7"/></g><path d="M109 36h22l-3 15h-15z" fill="#c8964f"/>`,
  ),
  drill: scene(
    '#dcd6f0',
    '#a79bc8',
    `<path d="M106 39h34" stroke="#7a8591" stroke-width="3"/><path d="M104 39h10" stroke="#2f3a3f" stroke-width="13"/>
    <path d="M62 48l-7 40" stroke="#2f3a3f" stroke-width="17"/><rect x="38" y="25" width="66" height="28" rx="11"
    fill="#f2b632"/><rect x="40" y="86" width="42" height="17" rx="4" fill="#f2b632"/>
    <path d="M47 34h12M47 39h12M47 44h12" stroke="#a87812" stroke-width="2"/>`,
  ),
  keys: scene(
    '#f8d9d4',
    '#e0a9a2',
    `<g fill="none"><circle cx="80" cy="28" r="14" stroke="#6d7b87" stroke-width="3"/>
    <g stroke="#d99a1e" stroke-width="7" transform="rotate(28 80 28)"><circle cx="80" cy="49" r="10"/>
    <path d="M80 60v44M80 101H69M80 89h-8"/></g></g><g transform="rotate(-32 80 28)">
    <path d="M80 42v14" stroke="#6d7b87" stroke-width="3"/><path d="M80 52l20 17h-4v24H64V69h-4z" fill="#2a9d8f"/>
    <path d="M75 77h10v16H75z" fill="#fff3bf"/></g>`,
  ),
  guitar: scene(
    '#fbeeb8',
    '#d9bd72',
    `<g transform="rotate(42 80 60)"><circle cx="80" cy="92" r="24" fill="#c8703a"/>
    <circle cx="80" cy="64" r="18" fill="#c8703a"/><path d="M80 8v54" stroke="#5b2e1a" stroke-width="7"/>
    <rect x="74" y="-2" width="12" height="17" rx="3" fill="#c8703a"/><circle cx="80" cy="73" r="8" fill="#3b1e11"/>
    <path d="M72 97h16" stroke="#5b2e1a" stroke-width="4"/><path d="M78 8v89M82 8v89" stroke="#fff3bf" stroke-width=".6"/></g>`,
  ),
};
