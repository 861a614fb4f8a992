/** Reads where a bucket is, and where its keys come from. Every endpoint is given, so nothing asks a metadata service. */

import { isIP } from 'node:net';
import { HearsayError } from '../../../base/errors.js';
import { fileKeys, type KeySource, WebIdentityKeys } from './keys.js';

export interface BucketAccess {
  /** The endpoint with the bucket's name, in the host or in the path. */
  readonly url: string;
  /** The endpoint's path already has the bucket's name, which is usually a mistake. */
  readonly repeatsBucket: boolean;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
  readonly region: string;
  readonly keys: KeySource;
}

const invalid = (message: string): HearsayError => new HearsayError('INVALID', message);

/** Reads `--files` and the environment. Throws HearsayError INVALID. */
export function bucketAccessOf(place: string, environment: NodeJS.ProcessEnv): BucketAccess {
  const [, bucket, path = ''] =
    /^s3:\/\/([a-z\d][a-z\d.-]+)((?:\/\w[\w.-]*)*)\/?$/.exec(place) ?? [];
  if (bucket === undefined)
    throw invalid(
      '--files must be s3://BUCKET or s3://BUCKET/FOLDER, with letters, digits, "." and "-"',
    );
  const name = environment['AWS_ENDPOINT_URL_S3'] ? 'AWS_ENDPOINT_URL_S3' : 'AWS_ENDPOINT_URL';
  const endpoint = endpointIn(environment, name, 's3');
  return {
    repeatsBucket: new URL(endpoint).pathname.split('/').includes(bucket),
    url: urlOf(endpoint, bucket, environment['HEARSAY_S3_ADDRESSING'] || 'path'),
    prefix: `${path}/`.slice(1),
    region: environment['AWS_REGION'] || 'us-east-1',
    keys: keySourceOf(environment),
  };
}

function needed(environment: NodeJS.ProcessEnv, name: string): string {
  if (environment[name]) return environment[name];
  throw invalid(`--files needs the environment variable ${name}`);
}

function endpointIn(environment: NodeJS.ProcessEnv, name: string, service: string): string {
  const endpoint = needed(environment, name);
  if (/^https?:\/\/[^@?#]+$/.test(endpoint) && URL.canParse(endpoint))
    return endpoint.replace(/\/$/, '');
  throw invalid(`${name} must be like https://${service}.eu-west-1.amazonaws.com`);
}

function urlOf(endpoint: string, bucket: string, addressing: string): string {
  if (addressing === 'path') return `${endpoint}/${bucket}`;
  if (addressing !== 'virtual') throw invalid('HEARSAY_S3_ADDRESSING must be path or virtual');
  const { hostname } = new URL(endpoint);
  if (isIP(hostname) === 0 && !hostname.startsWith('['))
    return endpoint.replace('://', `://${bucket}.`);
  throw invalid('HEARSAY_S3_ADDRESSING=virtual needs a host name in the endpoint, not an address');
}

/** Takes the first source that is set, in the order of Amazon's own libraries. */
function keySourceOf(environment: NodeJS.ProcessEnv): KeySource {
  const { AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile, AWS_SHARED_CREDENTIALS_FILE: file } = environment;
  if (environment['AWS_ACCESS_KEY_ID']) {
    const keys = {
      accessKeyId: needed(environment, 'AWS_ACCESS_KEY_ID'),
      secretAccessKey: needed(environment, 'AWS_SECRET_ACCESS_KEY'),
      sessionToken: environment['AWS_SESSION_TOKEN'] ?? '',
    };
    return { current: async () => keys };
  }
  if (tokenFile)
    return new WebIdentityKeys({
      tokenFile,
      endpoint: endpointIn(environment, 'AWS_ENDPOINT_URL_STS', 'sts'),
      role: needed(environment, 'AWS_ROLE_ARN'),
      session: environment['AWS_ROLE_SESSION_NAME'] || 'hearsay',
    });
  if (file) return fileKeys(file, environment['AWS_PROFILE'] || 'default');
  throw invalid(
    '--files needs one of the environment variables AWS_ACCESS_KEY_ID, AWS_WEB_IDENTITY_TOKEN_FILE and AWS_SHARED_CREDENTIALS_FILE',
  );
}
