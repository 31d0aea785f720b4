/** The SQL of a relay's database. Each operation is one statement, so a stalled instance holds no lock. */

/** The version of the tables and the function. The keeper has one of its own for its records. */
export const SCHEMA_VERSION = 1;

/**
 * The advisory lock also covers a guard that has no row yet. Counters are locked in the order of their keys, against
 * deadlocks. A plan that was made while the table was empty must not go on scanning it.
 */
const COMMIT_FUNCTION = `
create or replace function hearsay_relay_commit(
  guard text, was bytea, froms text[], tos text[], keys text[], vals bytea[], counters text[], amounts bigint[]
) returns boolean language plpgsql set lock_timeout = '5s' set enable_seqscan = off as $commit$
begin
  -- At a higher level, the guard would be read from a snapshot that is older than the lock.
  if current_setting('transaction_isolation') <> 'read committed' then
    raise 'set default_transaction_isolation to read committed for this role';
  end if;
  if current_setting('synchronous_commit') = 'off' then
    perform set_config('synchronous_commit', 'on', true);
  end if;
  perform pg_advisory_xact_lock(hashtextextended(guard, 0));
  if (select value from hearsay_relay where key = guard) is distinct from was then
    return false;
  end if;
  for i in 1..cardinality(froms) loop
    delete from hearsay_relay where key >= froms[i] and key < tos[i];
  end loop;
  insert into hearsay_relay select * from unnest(keys, vals)
    on conflict (key) do update set value = excluded.value;
  insert into hearsay_relay as stored
    select counter, amount::text::bytea from unnest(counters, amounts) as added(counter, amount) order by counter
    on conflict (key) do update
    set value = (encode(stored.value, 'escape')::bigint + encode(excluded.value, 'escape')::bigint)::text::bytea;
  delete from hearsay_relay where key = any(counters) and value = '0';
  return true;
end $commit$`;

/** The lock lets instances start together. Only the first start needs the right to create anything. */
export const CREATE_SCHEMA: string = `
do $create$
begin
  perform pg_advisory_xact_lock(hashtextextended('hearsay_relay_schema', 0));
  if to_regclass('hearsay_relay_schema') is null then
    create table if not exists hearsay_relay_schema as select ${SCHEMA_VERSION} as version;
    create table if not exists hearsay_relay (key text collate "C" primary key, value bytea not null);
    ${COMMIT_FUNCTION};
  end if;
end $create$`;

export const STATEMENT_TIMEOUT_MS = 9_000;
/**
 * Makes the server cancel the next statement of this transaction in time, unless its own limit is lower. It yields no
 * row. A statement cannot limit itself, since it waits for the lock on its table before it runs.
 */
export const LIMIT_STATEMENT: string = `
select where case when current_setting('statement_timeout')::interval not between '1ms' and '${STATEMENT_TIMEOUT_MS}ms'
  then set_config('statement_timeout', '${STATEMENT_TIMEOUT_MS}', true) is null end`;

export const READ_VERSION = 'select version from hearsay_relay_schema';
export const GET = 'select key, value from hearsay_relay where key = any($1)';
export const COMMIT = 'select hearsay_relay_commit($1, $2, $3, $4, $5, $6, $7, $8)';

/** At most `$3` entries, of which all but the last fit into `$4` bytes. */
export const RANGE = `
select key, value from (
  select key, value, sum(octet_length(value)) over (order by key) - octet_length(value) as bytes_before
  from (select key, value from hearsay_relay where key >= $1 and key < $2 order by key limit $3) as candidates
) as page where bytes_before < $4 order by key`;
