import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import { reservePort, reservePorts } from '../../lab/processes/ports.js';
import { bindIfFree } from '../../src/tools/cli/ports.js';

const MODULE = new URL('../../lab/processes/ports.js', import.meta.url).href;

/** Reserves ports in a second process, which starts its search at the same port as this process. */
function reserveInTwin(count: number): number[] {
  const script = `
    Object.defineProperty(process, 'pid', { value: ${process.pid} });
    const { reservePorts } = await import('${MODULE}');
    console.log(JSON.stringify(await reservePorts(${count})));`;
  const words = ['--input-type=module', '-e', script];
  return JSON.parse(execFileSync(process.execPath, words, { encoding: 'utf8' })) as number[];
}

describe('reserved ports', () => {
  it('go to no other process, even while no server listens on them', async () => {
    const ports = [...(await reservePorts(5)), ...reserveInTwin(5)];
    expect(new Set(ports).size).to.equal(10);
  });

  it('go to only one of several callers in a process', async () => {
    const ports = await Promise.all([reservePorts(3), reservePorts(3)]);
    expect(new Set(ports.flat()).size).to.equal(6);
  });

  it('are free for a server, and leave out the port of another program', async () => {
    const first = await reservePort();
    const [own, foreign] = [first, first + 1].map((port) => bindIfFree('127.0.0.1', port));
    const servers = await Promise.all([own, foreign]);
    try {
      expect(servers[0]).to.not.equal(null);
      expect(await reservePort()).to.not.equal(first + 1);
    } finally {
      for (const server of servers) server?.close();
    }
  });
});
