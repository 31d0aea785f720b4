// A plugin of TypeDoc. It names each page of the site after its first heading, in a folder for its kind, and gives
// headings the anchors that they have on GitHub.
import { Converter } from 'typedoc';

const FOLDERS = {
  manual: 'Manual',
  guides: 'Guides',
  examples: 'Guides',
  lend: 'Guides',
  concepts: 'Concepts',
  docs: 'Look up',
  reference: 'Reference',
  protocol: 'Protocol',
  internals: 'Internals',
};

export function load(app) {
  app.converter.on(Converter.EVENT_CREATE_DOCUMENT, (_, page) => {
    page.content = withPlainHeadings(page.content);
    const [, title] = /^# (.*)/.exec(page.content.map(({ text }) => text).join(''));
    const folder = FOLDERS[page.name.split('/').at(-2)] ?? 'Project';
    page.name = `${folder}/${title.replaceAll('/', ' ')}`;
  });
}

/** TypeDoc leaves inline code out of a heading's anchor. */
function withPlainHeadings(parts) {
  let line = '';
  return parts.map((part) => {
    const isInHeading = part.kind === 'code' && line.startsWith('#');
    line = (line + part.text).split('\n').at(-1);
    return isInHeading ? { kind: 'text', text: part.text.replaceAll('`', '') } : part;
  });
}
