/**
 * Reserves ports for tests and benchmarks that run side by side. A probe is not enough, because the port
 * of a killed server looks free until the server restarts.
 */

import { bindIfFree, isPortFree } from '../../src/tools/cli/ports.js';

const HOST = '127.0.0.1';

/** Browsers and `fetch` refuse some ports up to 10080. scripts/isolate-tests.mjs hands out those from 24200. */
const FIRST_PORT = 10_100;
const PORT_COUNT = 7000;

/** Processes start at different ports, so a leftover client seldom reaches the server of another test. */
let nextIndex = (process.pid * 20) % PORT_COUNT;

/** Returns free ports that no other caller receives until this process ends. */
export async function reservePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  for (let tried = 0; ports.length < count; tried++) {
    if (tried === PORT_COUNT) throw new Error(`cannot reserve ${count} ports from ${FIRST_PORT}`);
    const port = FIRST_PORT + (nextIndex++ % PORT_COUNT);
    if ((await lock(port)) && (await isPortFree(HOST, port))) ports.push(port);
  }
  return ports;
}

export async function reservePort(): Promise<number> {
  const [port = 0] = await reservePorts(1);
  return port;
}

/** Locks a port by listening on a second port. The system releases that lock even after a crash. */
async function lock(port: number): Promise<boolean> {
  const server = await bindIfFree(HOST, port + PORT_COUNT);
  server?.unref();
  return server !== null;
}
