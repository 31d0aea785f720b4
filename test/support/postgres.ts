/** A real PostgreSQL for the test file that imports this, with an empty database for each test. */
import { afterAll, beforeAll } from '@jest/globals';
import pg from 'pg';
import { startPostgres, type Server } from '../../bench/lib/postgres.js';
import { CERT, KEY } from '../tools/cli/certificate.ts';

/** For roles that a test may create. */
const HBA = ['hostnossl all tls_only all reject', 'host all trusted all trust', 'host all cleartext all password'];

export let postgres: Server;
let databases = 0;

beforeAll(async () => {
  postgres = await startPostgres({ cert: CERT, key: KEY }, HBA);
});
afterAll(() => postgres.stop());

/** @returns its URL */
export async function newDatabase(): Promise<string> {
  databases += 1;
  const name = `test_${databases}`;
  await sql(postgres.url, `create database ${name}`);
  return postgres.url.replace(/postgres$/, name);
}

/** The URL of a database behind a proxy. */
export function through({ port }: { readonly port: number }, url: string): string {
  return url.replace(`:${postgres.port}/`, `:${port}/`);
}

export async function sql(url: string, text: string): Promise<unknown[][]> {
  const client = new pg.Client(url);
  await client.connect();
  return (await client.query({ text, rowMode: 'array' }).finally(() => client.end())).rows;
}
