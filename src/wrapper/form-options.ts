/** The options that each form of `withGossip` takes. Any other is refused: it may be meant to narrow the trust. */
import { expect, HearsayError } from '../base/errors.ts';
import { refuseRemovedOptions } from '../base/removed-options.ts';
import type { FormName, SharingOptions } from './option-types.ts';

const SHARING = ['hops', 'hear', 'tell', 'pass', 'passWaitMs', 'durable', 'maxHops', 'pinConfig', 'pinAudience'];
const INTERCEPTORS = ['outgoing', 'incoming', 'accept'];
const FORMS: Readonly<Record<FormName, readonly string[]>> = {
  events: ['events', 'presence', ...INTERCEPTORS],
  marks: ['marks', ...INTERCEPTORS],
  state: [
    'state',
    'schemas',
    'counters',
    'unique',
    'atomic',
    'local',
    'existing',
    'narrowed',
    'text',
    'intervalMs',
    'version',
    'migrations',
  ],
  methods: ['methods', 'reset', 'snapshot', 'adopt', 'existing', 'replay', 'by'],
  inPlace: ['methods', 'reset', 'snapshot', 'adopt', 'existing', 'digest', 'by'],
};

/**
 * Splits the options into those of the form, and those that all forms have.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 */
export function optionsOf<Options extends SharingOptions>(
  options: Options,
  form: FormName,
): [Omit<Options, keyof SharingOptions>, SharingOptions] {
  refuseRemovedOptions('withGossip', options);
  const sharing: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(options)) {
    if (SHARING.includes(field)) sharing[field] = value;
    else if (value !== undefined && !FORMS[form].includes(field)) refuse(field, value, form);
  }
  const own = FORMS[form].map((field) => [field, Reflect.get(options, field) as unknown]);
  return [Object.fromEntries(own) as Options, sharing];
}

function refuse(field: string, value: unknown, form: FormName): never {
  const why = INTERCEPTORS.includes(field)
    ? ', since nodes that get other changes diverge'
    : field === 'digest' && form === 'methods'
      ? ', unless `inPlace` is true'
      : '';
  const isOfOtherForm = field in FORMS || Object.values(FORMS).some((fields) => fields.includes(field));
  // An object may be a store or a schema, which has no short form.
  const shown = typeof value === 'object' && value !== null ? 'an object' : value;
  expect(!isOfOtherForm, field, `to be left out with \`${form}\`${why}`, shown);
  const known = [...FORMS[form], ...SHARING].join(', ');
  const message = `\`withGossip\` has no option \`${field}\`. With \`${form}\` it takes ${known}.`;
  throw new HearsayError('HEARSAY_BAD_CONFIG', { field, message, value });
}
