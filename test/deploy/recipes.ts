/** Reads the files in deploy/ as systemd, Compose and Kubernetes do. */

import { expect } from 'chai';
import type { StatefulSet } from 'kubernetes-types/apps/v1.js';
import type { Service } from 'kubernetes-types/core/v1.js';
import { parse, parseAllDocuments } from 'yaml';
import { read } from '../docs/pages.js';
import type { Sandbox } from './sandbox.js';

/** One supervised process. */
export interface Workload extends Sandbox {
  readonly machine: number;
  readonly dnsNames: readonly string[];
  /** Commands that succeed while the process is healthy. */
  readonly probes: readonly (readonly string[])[];
  readonly restartsAfter: (status: number) => boolean;
}

const required = <Value>(value: Value | undefined): Value =>
  value ?? expect.fail('the recipe lacks a setting');

const wordsOf = (line: string): string[] => line.trim().split(/\s+/);

/** Like the kubelet, presents no certificate and verifies none. */
const httpProbe = (url: string): string[] => [
  'curl',
  '--fail',
  '--insecure',
  '--max-time',
  '5',
  url,
];

const instruction = (name: string): string =>
  required([...read('deploy/Dockerfile').matchAll(RegExp(`^${name} (.*)`, 'gm'))].at(-1)?.[1]);

const IMAGE = {
  entrypoint: JSON.parse(instruction('ENTRYPOINT')) as string[],
  uid: Number.parseInt(instruction('USER'), 10),
  directory: instruction('WORKDIR'),
};

/** Returns one workload for each line of options in the unit's instructions. */
export function systemdWorkloads(name: string): Workload[] {
  const unit = read(`deploy/systemd/${name}.service`);
  const setting = (key: string) => RegExp(`^${key}=(.*)`, 'm').exec(unit)?.[1];
  const lines = [...unit.matchAll(/echo '(\w+)="(.*)"' >> (\S+)/g)];
  return lines.map(([, variable, options = '', file]) => {
    expect(file).to.equal(setting('EnvironmentFile'));
    const machine = Number(/--listen 10\.0\.0\.(\d)/.exec(options)?.[1]);
    const state = setting('StateDirectory');
    const finalStatuses = wordsOf(setting('RestartPreventExitStatus') ?? '');
    return {
      machine,
      dnsNames: [],
      command: wordsOf(required(setting('ExecStart')).replace(`$${variable}`, options)),
      environment: Object.fromEntries(
        wordsOf(required(setting('Environment'))).map(
          (pair) => pair.split('=') as [string, string],
        ),
      ),
      uid: setting('User') === undefined ? 0 : 999,
      directory: '/',
      secrets: { '/etc/hearsay': 'hearsay' },
      volumes: {
        ...(state === undefined ? {} : { [`/var/lib/${state}`]: `state-${machine}` }),
        ...(setting('PrivateTmp') === 'yes' ? { '/tmp': `tmp-${name}-${machine}` } : {}),
      },
      isReadOnly: setting('ProtectSystem') === 'strict',
      dropsCapabilities: setting('CapabilityBoundingSet') === '',
      forbidsNewPrivileges: setting('NoNewPrivileges') === 'yes',
      addressFamilies: wordsOf(required(setting('RestrictAddressFamilies'))),
      probes: [...options.matchAll(/listen (\S+)/g)].map(([, at]) =>
        httpProbe(`http://${at}/readyz`),
      ),
      restartsAfter: (status) =>
        restarts(setting('Restart'), status) && !finalStatuses.includes(`${status}`),
    };
  });
}

const restarts = (policy: string | undefined, status: number): boolean =>
  policy === 'on-failure' ? status !== 0 : /^(?:always|unless-stopped)$/i.test(policy ?? 'no');

interface BindMount {
  readonly source: string;
  readonly target: string;
}

interface ComposeService {
  readonly entrypoint?: string;
  readonly command: string;
  readonly environment: Record<string, string>;
  readonly restart?: string;
  readonly read_only?: boolean;
  readonly cap_drop?: string[];
  readonly security_opt?: string[];
  readonly mem_limit: string;
  readonly volumes: (string | BindMount)[];
  readonly ports: string[];
  readonly healthcheck: { readonly test: string[] };
}

const withDefaults = (text: string): string => text.replaceAll(/\$\{\w+:-(\w+)\}/g, '$1');

export const COMPOSE = parse(withDefaults(read('deploy/compose.yaml')), { merge: true }) as {
  readonly services: Record<string, ComposeService>;
};

export const composeWorkloads = (): Workload[] =>
  Object.entries(COMPOSE.services).map(([name, service], index) => ({
    ...IMAGE,
    machine: index + 1,
    dnsNames: [name],
    command: wordsOf(`${service.entrypoint ?? IMAGE.entrypoint.join(' ')} ${service.command}`),
    environment: service.environment,
    secrets: Object.fromEntries(
      service.volumes
        .filter((each) => typeof each !== 'string')
        .map(({ source, target }) => [target, source]),
    ),
    volumes: Object.fromEntries(
      service.volumes
        .filter((each) => typeof each === 'string')
        .map((each) => each.split(':').reverse() as [string, string]),
    ),
    isReadOnly: service.read_only === true,
    dropsCapabilities: service.cap_drop?.includes('ALL') === true,
    forbidsNewPrivileges: service.security_opt?.includes('no-new-privileges:true') === true,
    probes: [service.healthcheck.test.slice(1)],
    restartsAfter: (status) => restarts(service.restart, status),
  }));

export const NAMESPACE = 'default';
export const POD_RESOLVER = `search ${NAMESPACE}.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5`;

type KubernetesObject = (StatefulSet & { kind: 'StatefulSet' }) | (Service & { kind: 'Service' });

/** Returns the pods of the manifest's StatefulSet. A Service resolves to its pods, in place of a virtual address. */
export function kubernetesWorkloads(manifest: string, subnet: string): Workload[] {
  const objects = parseAllDocuments(manifest).map((each) => each.toJS() as KubernetesObject);
  const set = required(objects.find((each) => each.kind === 'StatefulSet'));
  const { template, replicas = 1, serviceName, volumeClaimTemplates = [] } = required(set.spec);
  const pod = required(template.spec);
  const container = required(pod.containers[0]);
  const { securityContext: limits, volumeMounts = [], env = [] } = container;
  const portOf = (port: string | number | undefined) =>
    container.ports?.find(({ name }) => name === port)?.containerPort ?? port;
  const mountOf = (volume: string | undefined): string =>
    required(volumeMounts.find(({ name }) => name === volume)).mountPath;
  const services = objects.filter((each) => each.kind === 'Service');
  for (const { spec, metadata } of services) {
    expect(template.metadata?.labels).to.include(spec?.selector);
    for (const { port, targetPort = port } of spec?.ports ?? [])
      expect(portOf(targetPort)).to.equal(port);
    // The replay publishes every pod from its start.
    if (metadata?.name === serviceName)
      expect(spec).to.include({ clusterIP: 'None', publishNotReadyAddresses: true });
  }
  return Array.from({ length: replicas }, (_, ordinal) => {
    const podName = `${set.metadata?.name}-${ordinal}`;
    const address = `${subnet}${ordinal + 1}`;
    const host = address.includes(':') ? `[${address}]` : address;
    const fields: Record<string, string> = {
      'metadata.name': podName,
      'metadata.namespace': NAMESPACE,
      'status.podIPs': address,
    };
    return {
      machine: ordinal + 1,
      dnsNames: [
        `${podName}.${serviceName}`,
        ...services.map(({ metadata }) => metadata?.name),
      ].map((name) => `${name}.${NAMESPACE}.svc.cluster.local`),
      command: [...(container.command ?? IMAGE.entrypoint), ...(container.args ?? [])],
      environment: Object.fromEntries(
        env.map(({ name, value, valueFrom }) => [
          name,
          required(value ?? fields[valueFrom?.fieldRef?.fieldPath ?? '']),
        ]),
      ),
      uid: pod.securityContext?.runAsUser ?? IMAGE.uid,
      directory: IMAGE.directory,
      secrets: Object.fromEntries(
        required(pod.volumes).map(({ name, secret }) => [
          mountOf(name),
          required(secret?.secretName),
        ]),
      ),
      volumes: Object.fromEntries(
        volumeClaimTemplates.map(({ metadata }) => [
          mountOf(metadata?.name),
          `${metadata?.name}-${podName}`,
        ]),
      ),
      isReadOnly: limits?.readOnlyRootFilesystem === true,
      dropsCapabilities: limits?.capabilities?.drop?.includes('ALL') === true,
      forbidsNewPrivileges: limits?.allowPrivilegeEscalation === false,
      probes: [container.readinessProbe, container.startupProbe, container.livenessProbe].map(
        (probe) => {
          const { scheme = 'HTTP', port, path } = required(probe?.httpGet);
          return httpProbe(`${scheme}://${host}:${portOf(port)}${path}`);
        },
      ),
      restartsAfter: (status) => restarts(pod.restartPolicy ?? 'Always', status),
    };
  });
}
