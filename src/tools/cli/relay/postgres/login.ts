/** Enforces libpq's `channel_binding=require` and `require_auth`. The driver would log in as the server asks. */
import type { Client } from 'pg';

export interface LoginRules {
  readonly needsBinding: boolean;
  /** The value of `require_auth`: the allowed methods, or the forbidden ones, each after a `!`. Empty for any. */
  readonly methods: string;
}

interface ServerMessage {
  readonly name: string;
  readonly mechanisms?: readonly string[];
}

const SCRAM = 'scram-sha-256';
const METHODS: Readonly<Record<string, string>> = {
  authenticationCleartextPassword: 'password',
  authenticationMD5Password: 'md5',
  authenticationSASL: SCRAM,
};

/** Connects a client. A server that breaks a rule gets no password. */
export async function logIn(client: Client, rules: LoginRules): Promise<void> {
  const { connection } = client;
  let completed = 'none';
  let refusal: Error | undefined;
  // The driver emits `message` before it answers, and itself verifies the server's proof in `authenticationSASLFinal`.
  const check = ({ name, mechanisms }: ServerMessage): void => {
    const asked = METHODS[name];
    if (asked !== undefined) {
      refusal ??= refusalOf(rules, asked, mechanisms?.includes('SCRAM-SHA-256-PLUS') === true);
      completed = asked === SCRAM ? 'none' : asked;
    } else if (name === 'authenticationSASLFinal') completed = SCRAM;
    else if (name === 'readyForQuery') refusal ??= refusalOf(rules, completed, completed === SCRAM);
    if (refusal !== undefined) connection.stream.destroy();
  };
  connection.on('message', check);
  try {
    await client.connect();
  } catch (error) {
    connection.stream.destroy();
    throw refusal ?? error;
  } finally {
    connection.off('message', check);
  }
  if (refusal !== undefined) throw refusal;
}

function refusalOf({ needsBinding, methods }: LoginRules, method: string, isBound: boolean): Error | undefined {
  if (needsBinding && !isBound)
    return new Error(
      'it offers no channel binding. Let it use scram-sha-256 over TLS, or drop channel_binding=require',
    );
  const listed = methods.split(',');
  const isNegated = listed.every((one) => one.startsWith('!'));
  if (methods === '' || (isNegated ? !listed.includes(`!${method}`) : listed.includes(method))) return undefined;
  return new Error(`its method of authentication is ${method}. Change that, or allow it in require_auth`);
}
