/** Turns an error of the driver into one that names its remedy, and holds no password. */
import { HearsayError } from '../../../../base/errors.ts';

export const TOO_MANY_CONNECTIONS = '53300';
/** OpenSSL's codes for a certificate whose authority is unknown. */
const UNKNOWN_AUTHORITY = /SELF_SIGNED|^UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)/;

/** Takes only the text of the cause: `pg` may attach its client, with the password, to an error. */
export function failure(error: NodeJS.ErrnoException): HearsayError {
  const { message, code } = error;
  return new HearsayError('HEARSAY_STORE_FAILED', {
    field: '--database',
    // For a host with several addresses, Node throws an AggregateError without a message.
    message: `The PostgreSQL of --database failed: ${message.trim() || code}. ${remedyFor(error)}`.trim(),
    value: code,
  });
}

function remedyFor({ message, code = '', syscall }: NodeJS.ErrnoException): string {
  if (UNKNOWN_AUTHORITY.test(code))
    return "Add sslrootcert=/path/ca.pem to the URL, with your provider's authority. Or write sslmode=no-verify, which encrypts but accepts any server.";
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return 'Name the host as its certificate does. Or write sslmode=verify-ca with sslrootcert, which checks only the authority.';
  if (syscall === 'open') return 'Check the paths in sslrootcert, sslcert, sslkey and sslcrl.';
  if (code === TOO_MANY_CONNECTIONS) return "Raise its limit, or lower the other instances' --pool-size.";
  // PostgreSQL, PgBouncer and the driver have no codes of their own for these two.
  if (/no encryption|SSL off|SSL required/.test(message))
    return 'If it demands TLS, write sslmode=verify-full in the URL.';
  if (message.includes('does not support SSL')) return 'Turn on its TLS, or write sslmode=disable in the URL.';
  return '';
}
