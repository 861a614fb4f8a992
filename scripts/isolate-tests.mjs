/**
 * Gives each Mocha process its own ports and data folder for local clusters. So no test meets the cluster of another
 * test, or of the developer. Mocha loads this file first (.mocharc.json), and child processes inherit both settings.
 */

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The blocks lie above the ports of lab/processes/ports.ts, and below those of outgoing connections (32768). */
const FIRST_PORT = 24_200;
const BLOCK_COUNT = 42;
/** Front ends use the first 100 ports of a block, and replicas the rest. */
const BLOCK_SIZE = 200;

/** Returns the first port of a block that no other process receives until this process ends. */
async function reserveBlock() {
  for (let tried = 0; tried < BLOCK_COUNT; tried++) {
    // Processes start at different blocks, because the servers of a finished test may need a moment to exit.
    const first = FIRST_PORT + ((process.pid + tried) % BLOCK_COUNT) * BLOCK_SIZE;
    if (await lock(first + BLOCK_SIZE - 1)) return first;
  }
  throw new Error(`all ${BLOCK_COUNT} blocks of ports for tests are in use: lower TEST_JOBS`);
}

/** Listens on a port. The system releases that lock even after a crash. */
async function lock(port) {
  const server = createServer((socket) => socket.destroy()).unref();
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening');
    return true;
  } catch (error) {
    if (error.code === 'EADDRINUSE' || error.code === 'EACCES') return false;
    throw error;
  }
}

process.env.HEARSAY_FIRST_PORT = String(await reserveBlock());

// `hearsay up` notes its addresses in the user's data folder, and other commands look there first.
const dataHome = mkdtempSync(join(tmpdir(), 'hearsay-home-'));
process.on('exit', () => rmSync(dataHome, { recursive: true, force: true }));
process.env[{ darwin: 'HOME', win32: 'LOCALAPPDATA' }[process.platform] ?? 'XDG_DATA_HOME'] =
  dataHome;

/** Lets the test files of a process close what they share, such as a browser. */
export const mochaGlobalTeardown = () => process.emit('testsEnded');
