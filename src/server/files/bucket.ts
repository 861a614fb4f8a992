/** Files in an S3 bucket. The endpoint and the keys are always given, so nothing asks a metadata service. */

import { createHash, randomInt } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { pipeline } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { AwsV4Signer } from 'aws4fetch';
import { HearsayError, thrownText } from '../../base/errors.js';
import { hashIn, isFileId, NO_BYTES, sizeIn } from './pieces.js';

const ATTEMPTS = 4;
const FIRST_PAUSE_MS = 100;
const SILENCE_MS = 20_000;
/** S3's list of error codes has these passing failures with the statuses 400 and 409. */
const PASSING_CODES = new Set(['RequestTimeout', 'OperationAborted']);

export interface BucketAccess {
  /** The endpoint with the bucket's name. */
  readonly url: string;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string;
}

/** Reads `--files` and the environment. Throws HearsayError INVALID. */
export function bucketAccessOf(place: string, environment: NodeJS.ProcessEnv): BucketAccess {
  const [, bucket, path = ''] =
    /^s3:\/\/([a-z\d][a-z\d.-]+)((?:\/\w[\w.-]*)*)\/?$/.exec(place) ?? [];
  if (bucket === undefined)
    throw new HearsayError(
      'INVALID',
      '--files must be s3://BUCKET or s3://BUCKET/FOLDER, with letters, digits, "." and "-"',
    );
  const needed = (name: string): string => {
    if (environment[name]) return environment[name];
    throw new HearsayError('INVALID', `--files needs the environment variable ${name}`);
  };
  const endpoint = environment['AWS_ENDPOINT_URL_S3'] || needed('AWS_ENDPOINT_URL');
  if (!/^https?:\/\/[^@?#]+$/.test(endpoint) || !URL.canParse(endpoint))
    throw new HearsayError(
      'INVALID',
      'AWS_ENDPOINT_URL must be like https://s3.eu-west-1.amazonaws.com',
    );
  return {
    url: `${endpoint.replace(/\/$/, '')}/${bucket}`,
    prefix: `${path}/`.slice(1),
    region: environment['AWS_REGION'] || 'us-east-1',
    accessKeyId: needed('AWS_ACCESS_KEY_ID'),
    secretAccessKey: needed('AWS_SECRET_ACCESS_KEY'),
    sessionToken: environment['AWS_SESSION_TOKEN'] ?? '',
  };
}

interface Call {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'DELETE';
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The path of the body. */
  readonly file?: string;
}

interface Answer {
  readonly status: number;
  readonly length: number;
  readonly body: Buffer;
}

export class Bucket {
  readonly #access: BucketAccess;
  readonly #prefix: string;
  readonly #signal: AbortSignal;
  readonly #signingKeys = new Map<string, ArrayBuffer>();

  /** Each cluster has its own folder. Otherwise a trial restore would delete the newer files of its original. */
  constructor(access: BucketAccess, clusterId: string, signal: AbortSignal) {
    this.#access = access;
    this.#prefix = `${access.prefix}${clusterId.replace(/[^\w.-]/g, '_')}/`;
    this.#signal = signal;
  }

  async has(id: string): Promise<boolean> {
    return (await this.#call({ method: 'HEAD', url: this.#urlOf(id) }))?.length === sizeIn(id);
  }

  async put(id: string, file: string): Promise<void> {
    const headers = { 'content-length': String(sizeIn(id)), 'x-amz-content-sha256': hashIn(id) };
    await this.#call({ method: 'PUT', url: this.#urlOf(id), headers, file });
  }

  async read(id: string, offset: number, length: number): Promise<Uint8Array | null> {
    // HTTP has no empty range.
    if (length === 0) return (await this.has(id)) ? NO_BYTES : null;
    const headers = { range: `bytes=${offset}-${offset + length - 1}` };
    const answer = await this.#call({ method: 'GET', url: this.#urlOf(id), headers });
    if (answer === null) return null;
    // rclone sends a range with status 200, and another server may ignore the range.
    return answer.body.length <= length
      ? answer.body
      : answer.body.subarray(offset, offset + length);
  }

  async remove(id: string): Promise<void> {
    await this.#call({ method: 'DELETE', url: this.#urlOf(id) });
  }

  async list(): Promise<string[]> {
    const ids: string[] = [];
    const first = `${this.#access.url}?list-type=2&prefix=${encodeURIComponent(this.#prefix)}`;
    for (let url = first; ; ) {
      const xml = String((await this.#call({ method: 'GET', url }))?.body);
      ids.push(
        ...textsOf('Key', xml)
          .map((key) => key.slice(this.#prefix.length))
          .filter(isFileId),
      );
      // A page may be short or empty without being the last, and status 200 may come with invalid XML.
      const isWhole = xml.includes('</ListBucketResult>');
      if (isWhole && textsOf('IsTruncated', xml)[0] !== 'true') return ids;
      const [token] = textsOf('NextContinuationToken', xml);
      if (!isWhole || !token) throw failure('its listing is incomplete');
      url = `${first}&continuation-token=${encodeURIComponent(token)}`;
    }
  }

  #urlOf(id: string): string {
    return `${this.#access.url}/${this.#prefix}${id}`;
  }

  /** Returns null if the object does not exist. Every call is idempotent, so a retry is safe. */
  async #call(call: Call): Promise<Answer | null> {
    for (let attempt = 1; ; attempt++) {
      const { status, body, length } = await this.#send(call).catch((error: unknown) => ({
        status: 0,
        length: 0,
        body: Buffer.from(thrownText(error)),
      }));
      if (status >= 200 && status < 300) return { status, body, length };
      const [code = ''] = textsOf('Code', String(body));
      const isAbsent = call.method === 'HEAD' || (call.method !== 'PUT' && code === 'NoSuchKey');
      if (status === 404 && isAbsent) return null;
      const mayPass = status === 0 || status === 429 || status >= 500 || PASSING_CODES.has(code);
      if (!mayPass || attempt === ATTEMPTS)
        throw failure(status === 0 ? String(body) : `${call.method} got ${status} ${code}`.trim());
      await sleep(randomInt(FIRST_PAUSE_MS * 2 ** attempt), null, { signal: this.#signal });
    }
  }

  async #send({ method, url, headers, file }: Call): Promise<Answer> {
    const signed = await new AwsV4Signer({
      ...this.#access,
      ...{ method, url, service: 's3', cache: this.#signingKeys },
      headers: { 'x-amz-content-sha256': createHash('sha256').digest('hex'), ...headers },
    }).sign();
    const options = {
      method,
      headers: Object.fromEntries(signed.headers),
      timeout: SILENCE_MS,
      signal: this.#signal,
    };
    const request = (url.startsWith('https:') ? httpsRequest : httpRequest)(url, options);
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request.on('response', resolve).on('error', reject);
      request.on('timeout', () => request.destroy(new Error(`no answer within ${SILENCE_MS} ms`)));
      if (file === undefined) request.end();
      else pipeline(createReadStream(file), request, (error) => error && reject(error));
    });
    const body = Buffer.concat((await response.toArray()) as Buffer[]);
    // A server may refuse before it has read the body.
    if (!request.writableEnded) request.destroy();
    return {
      status: response.statusCode ?? 0,
      length: Number(response.headers['content-length']),
      body,
    };
  }
}

const failure = (cause: string): HearsayError =>
  new HearsayError(
    'UNAVAILABLE',
    `the object store has failed (${cause}): check --files and the AWS variables of the replicas`,
  );

const ENTITIES: Readonly<Record<string, string>> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  apos: "'",
};

const textsOf = (element: string, xml: string): string[] =>
  [...xml.matchAll(new RegExp(`<${element}>([^<]*)</`, 'g'))].map(([, text = '']) =>
    text.replace(
      /&(#?\w+);/g,
      (_, name: string) => ENTITIES[name] ?? String.fromCodePoint(Number(`0${name.slice(1)}`)),
    ),
  );
