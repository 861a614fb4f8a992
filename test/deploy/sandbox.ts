/** Runs a command under the restrictions of a container or a systemd unit, with bubblewrap and setpriv. */

import { chownSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { ROOT } from '../docs/pages.js';

export interface Sandbox {
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly uid: number;
  readonly directory: string;
  /** Read-only mounts. Maps the path inside to the path in the test's folder. */
  readonly secrets: Readonly<Record<string, string>>;
  /** Writable mounts, in the same form. */
  readonly volumes: Readonly<Record<string, string>>;
  readonly isReadOnly: boolean;
  readonly dropsCapabilities: boolean;
  readonly forbidsNewPrivileges: boolean;
  /** The permitted kinds of socket. @default all */
  readonly addressFamilies?: readonly string[];
}

const SYSTEM = ['/usr', '/bin', '/lib', '/lib64'];
const PACKAGE = ['package.json', 'dist', 'db', 'node_modules'];

/** Creates the volumes in `folder`, and returns the command line. As in a container, the command is process 1. */
export function pin(sandbox: Sandbox, folder: string): string[] {
  const { uid, secrets, volumes, addressFamilies } = sandbox;
  for (const volume of Object.values(volumes)) {
    mkdirSync(join(folder, volume), { recursive: true });
    chownSync(join(folder, volume), uid, uid);
  }
  const mounts = (flag: string, paths: Sandbox['volumes']): string[] =>
    Object.entries(paths).flatMap(([inside, path]) => [
      '--dir',
      dirname(inside),
      flag,
      join(folder, path),
      inside,
    ]);
  const environment = { PATH: '/opt/bin:/opt/node/bin:/usr/bin:/bin', ...sandbox.environment };
  return [
    // Killing unshare ends every process below it.
    ...['unshare', '--pid', '--mount-proc', '--kill-child'],
    ...(addressFamilies === undefined ? ['bwrap'] : bwrapWithFilter(addressFamilies, folder)),
    ...['--unshare-pid', '--as-pid-1', '--proc', '/proc', '--dev', '/dev'],
    ...SYSTEM.flatMap((path) => ['--ro-bind-try', path, path]),
    ...['--dir', '/opt/hearsay', '--ro-bind', dirname(dirname(process.execPath)), '/opt/node'],
    ...PACKAGE.flatMap((path) => ['--ro-bind', join(ROOT, path), `/opt/hearsay/${path}`]),
    ...[
      '--dir',
      '/opt/bin',
      '--symlink',
      '/opt/hearsay/dist/src/program/main.js',
      '/opt/bin/hearsay',
    ],
    ...mounts('--ro-bind', { '/etc/resolv.conf': 'resolv.conf', ...secrets }),
    ...mounts('--bind', volumes),
    ...(sandbox.isReadOnly ? ['--remount-ro', '/'] : []),
    ...['--chdir', sandbox.directory, '--clearenv'],
    ...Object.entries(environment).flatMap((pair) => ['--setenv', ...pair]),
    ...['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups'],
    ...(sandbox.dropsCapabilities ? ['--bounding-set=-all', '--inh-caps=-all'] : []),
    ...(sandbox.forbidsNewPrivileges ? ['--no-new-privs'] : []),
    ...sandbox.command,
  ];
}

const FAMILIES: Readonly<Record<string, number>> = {
  AF_UNIX: 1,
  AF_INET: 2,
  AF_INET6: 10,
  AF_NETLINK: 16,
};
const SOCKET_CALL = process.arch === 'x64' ? 41 : 198;
const BPF = { load: 0x20, jumpIfEqual: 0x15, return: 0x06 };
const OFFSET = { call: 0, firstArgument: 16 };
const VERDICT = { allow: 0x7fff_0000, eafnosupport: 0x5_0000 + 97 };

/** Adds the seccomp filter of `RestrictAddressFamilies`: socket() fails for any other family. */
function bwrapWithFilter(families: readonly string[], folder: string): string[] {
  const program = [
    step(BPF.load, OFFSET.call),
    step(BPF.jumpIfEqual, SOCKET_CALL, 0, families.length + 2),
    step(BPF.load, OFFSET.firstArgument),
    ...families.map((name, index) =>
      step(BPF.jumpIfEqual, FAMILIES[name] ?? expect.fail(name), families.length - index),
    ),
    step(BPF.return, VERDICT.eafnosupport),
    step(BPF.return, VERDICT.allow),
  ];
  const file = join(folder, families.join());
  if (!existsSync(file)) writeFileSync(file, Buffer.concat(program));
  return ['sh', '-c', 'exec bwrap --seccomp 3 "$@" 3<"$0"', file];
}

function step(code: number, operand: number, skipIfTrue = 0, skipIfFalse = 0): Buffer {
  const bytes = Buffer.of(code, 0, skipIfTrue, skipIfFalse, 0, 0, 0, 0);
  bytes.writeUInt32LE(operand, 4);
  return bytes;
}
