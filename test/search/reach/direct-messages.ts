/** The oracle of private lines and requests. It knows hosts by their names, and each message by its unique text. */
export interface Route {
  readonly topic: string;
  readonly from: string;
  readonly to: string;
}

export interface Direct extends Route {
  readonly text: string;
  readonly number: number;
  /** The reader's handler has had it. */
  isHandled: boolean;
  /** A line's `refused` or `told`, or a request's `replied` or the cause of its rejection. */
  end: string | undefined;
}

/** The refusals of `ask` that promise "Has not run". */
const NOT_RUN = ['not-here', 'no-handler', 'not-accepted', 'overloaded'];
const MAY_HAVE_RUN = ['unreachable', 'HEARSAY_TIMEOUT', 'HEARSAY_CLOSED'];
const TEXTS = /(?:secret|question|reply) \d+;/g;

export const replyTo = (question: string): string => question.replace('question', 'reply');
export const shown = ({ text, topic, from, to }: Direct): string => `\`${text}\` in ${topic} from ${from} to ${to}`;

export class DirectMessages {
  readonly #all = new Map<string, Direct>();
  readonly #broke: (kind: string, text: string) => void;

  constructor(broke: (kind: string, text: string) => void) {
    this.#broke = broke;
  }

  /** The private lines, in the order of their calls. */
  get lines(): readonly Direct[] {
    return [...this.#all.values()].filter(({ text }) => text.startsWith('secret'));
  }

  next(kind: 'secret' | 'question', route: Route): Direct {
    const number = this.#all.size;
    const message = { ...route, text: `${kind} ${number};`, number, isHandled: false, end: undefined };
    this.#all.set(message.text, message);
    return message;
  }

  /** A host has decrypted a message of a link. */
  read(host: string, plaintext: string): void {
    for (const [text] of plaintext.matchAll(TEXTS)) {
      const message = this.#all.get(text.replace('reply', 'question'));
      if (message !== undefined && host !== (text.startsWith('reply') ? message.from : message.to))
        this.#broke('leak', `${host} can read \`${text}\`, of ${shown(message)}`);
    }
  }

  /** A handler runs. @param route as the handler sees it */
  handled(text: string, route: Route): void {
    const message = this.#all.get(text);
    if (message === undefined || !isSame(message, route))
      return this.#broke('leak', `${route.to} gets \`${text}\` in ${route.topic} from ${route.from}`);
    if (message.isHandled) this.#broke('twice', shown(message));
    message.isHandled = true;
    this.#expectTrueEnd(message);
    const later = this.lines.find((one) => one.isHandled && one.number > message.number && isSame(one, message));
    if (text.startsWith('secret') && later !== undefined)
      this.#broke('private-order', `${shown(message)} comes after \`${later.text}\``);
  }

  /** A report names no lines. It covers the oldest ones that are missing now, and none that are sent later. */
  told(route: Route, count: number): void {
    for (const line of this.lines.filter((one) => isSame(one, route) && isOpen(one)).slice(0, count)) line.end = 'told';
  }

  lineFailed(line: Direct, cause: string): void {
    if (cause !== 'not-here') this.#broke('call-fails', `${shown(line)}: ${cause}`);
    line.end = 'refused';
    this.#expectTrueEnd(line);
  }

  replied(request: Direct, reply: string): void {
    request.end = 'replied';
    if (reply !== replyTo(request.text)) this.#broke('wrong-reply', `${shown(request)} gets \`${reply}\``);
  }

  requestFailed(request: Direct, cause: string): void {
    if (![...NOT_RUN, ...MAY_HAVE_RUN].includes(cause)) this.#broke('call-fails', `${shown(request)}: ${cause}`);
    request.end = cause;
    this.#expectTrueEnd(request);
  }

  #expectTrueEnd(message: Direct): void {
    if (message.isHandled && ['refused', ...NOT_RUN].includes(message.end ?? ''))
      this.#broke('false-refusal', `${shown(message)} is handled, and ends with ${message.end}`);
  }
}

/** Whether a line has neither arrived, nor been refused or reported. */
export function isOpen({ isHandled, end }: Direct): boolean {
  return !isHandled && end === undefined;
}

function isSame(one: Route, other: Route): boolean {
  return one.topic === other.topic && one.from === other.from && one.to === other.to;
}
