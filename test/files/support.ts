/** Clusters, photos and an S3 server for the tests of files. */

import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { type AddressInfo, connect as dial, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { reservePort } from '../../lab/processes/ports.js';
import { until } from '../../lab/processes/until.js';
import { orElse } from '../../src/base/or-else.js';
import {
  type Client,
  type ClusterOptions,
  connect,
  describeFile,
  downloadFile,
  type FileReference,
  type HearsayError,
  startCluster,
  uploadFile,
} from '../../src/index.js';
import { service } from './photos-service.js';

export const ANN = ['ofTeam', { team: 'ann' }] as const;

const cleanUps: (() => unknown)[] = [];

export function closedLater<Open extends { close(): unknown }>(open: Open): Open {
  cleanUps.unshift(() => open.close());
  return open;
}

export async function cleanUp(): Promise<void> {
  for (const each of cleanUps.splice(0)) await each();
}

export function newFolder(): string {
  const path = mkdtempSync(join(tmpdir(), 'hearsay-files-test-'));
  closedLater({ close: () => rmSync(path, { recursive: true, force: true, maxRetries: 3 }) });
  return path;
}

export const photo = (bytes = 300_000): Blob =>
  new Blob([randomBytes(bytes)], { type: 'image/jpeg' });

export async function start(options: Partial<ClusterOptions> = {}) {
  const { dataDir = newFolder() } = options;
  const cluster = closedLater(await startCluster({ service, dataDir, ...options }));
  const [url = ''] = cluster.frontends;
  return { cluster, url, dataDir, ann: closedLater(await connect(url, { user: 'ann' })) };
}

export async function attach(client: Client, blob: Blob): Promise<FileReference> {
  const image = await describeFile(blob);
  await client.update('attach', { team: client.user, id: image.hash, image });
  return image;
}

export async function add(ann: Client, blob = photo()): Promise<Blob> {
  await attach(ann, blob);
  await uploadFile(ann, blob, ...ANN);
  return blob;
}

export async function expectSame(
  found: Pick<Blob, 'arrayBuffer'> | undefined,
  blob: Blob,
): Promise<void> {
  const bytes = await found?.arrayBuffer();
  expect(bytes && Buffer.from(bytes).equals(Buffer.from(await blob.arrayBuffer()))).to.equal(true);
}

export async function expectStored(ann: Client, ...blobs: Blob[]): Promise<void> {
  for (const blob of blobs)
    await expectSame(await downloadFile(ann, await describeFile(blob), ...ANN), blob);
}

export const failureOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'no failure',
    ({ code, message }: HearsayError) => `${code}: ${message}`,
  );

export const untilAllHave = (client: Client, count: number): Promise<void> =>
  until(
    `all members to have ${count} files`,
    async () => (await client.status()).members.every(({ files }) => files?.count === count),
    100,
  );

/** Returns the paths below a folder whose content has the beginning of a blob. */
export async function copiesIn(folder: string, blob: Blob): Promise<string[]> {
  const sample = Buffer.from(await blob.slice(0, 64).arrayBuffer());
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) =>
    orElse(() => readFileSync(join(folder, name)).includes(sample), false),
  );
}

/** A device's way to a front end, which counts its bytes and can be cut. */
export async function relayTo(frontend: string) {
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (near) => {
    if (!relay.isUp) return void near.destroy();
    const far = dial({ host: '127.0.0.1', port: Number(new URL(relay.to).port), noDelay: true });
    for (const [from, to, count] of [
      [near, far, 'up'],
      [far, near, 'down'],
    ] as const) {
      sockets.add(from);
      from.on('error', () => {}).pipe(to);
      from.on('close', () => sockets.delete(from) && to.destroy());
      from.on('data', ({ length }: Buffer) => {
        relay[count] += length;
        if (relay.down > relay.cutsAfter) relay.set(false);
      });
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const relay = {
    ...{ to: frontend, isUp: true, up: 0, down: 0, cutsAfter: Infinity },
    url: `ws://127.0.0.1:${(server.address() as AddressInfo).port}`,
    set(isUp: boolean): void {
      Object.assign(relay, { isUp, cutsAfter: Infinity });
      if (!isUp) for (const socket of sockets) socket.destroy();
    },
    close: (): unknown => (relay.set(false), server.close()),
  };
  return closedLater(relay);
}

export const keysFor = (port: number) => ({
  AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${port}`,
  AWS_ACCESS_KEY_ID: 'dummy',
  AWS_SECRET_ACCESS_KEY: 'dummy-secret',
  AWS_SESSION_TOKEN: '',
  AWS_REGION: 'us-east-1',
});

export const hasRclone = (): boolean => spawnSync('rclone', ['version']).status === 0;

/** Serves `folder` on loopback, and points this process's replicas at it. */
export async function startS3(folder = newFolder()): Promise<{ readonly fileStore: string }> {
  const port = await reservePort();
  mkdirSync(join(folder, 'photos'), { recursive: true });
  const flags = ['--addr', `127.0.0.1:${port}`, '--auth-key', 'dummy,dummy-secret', '--config', ''];
  const server = spawn('rclone', ['serve', 's3', folder, ...flags], { stdio: 'ignore' });
  closedLater({ close: () => server.kill('SIGKILL') });
  const keys = keysFor(port);
  Object.assign(process.env, keys);
  await until('rclone', () =>
    fetch(keys.AWS_ENDPOINT_URL_S3).then(
      () => true,
      () => false,
    ),
  );
  return { fileStore: 's3://photos/app' };
}
