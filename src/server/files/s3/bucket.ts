/** Files in an S3 bucket (rule P6). */

import { createHash, randomInt } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { pipeline } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { AwsV4Signer } from 'aws4fetch';
import { HearsayError, thrownText } from '../../../base/errors.js';
import { hashIn, isFileId, sizeIn } from '../file-ids.js';
import { NO_BYTES } from '../pieces.js';
import type { BucketAccess } from './access.js';
import { type Body, Downloads } from './downloads.js';
import { textsOf } from './xml.js';

const ATTEMPTS = 4;
const FIRST_PAUSE_MS = 100;
const SILENCE_MS = 20_000;
/** S3's list of error codes has these passing failures with the statuses 400 and 409. */
const PASSING_CODES = new Set(['RequestTimeout', 'OperationAborted']);
/** An answer to HEAD has no code. */
const CODES_OF_OLD_KEYS = new Set(['', 'ExpiredToken', 'InvalidToken', 'InvalidAccessKeyId']);

interface Call {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'DELETE';
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The path of the body. */
  readonly file?: string;
  /** The caller reads the body of a successful response. */
  readonly streams?: true;
}

interface Answer {
  /** 0 without a response. `text` then has the cause. */
  readonly status: number;
  readonly text: string;
  readonly response?: IncomingMessage;
}

/** The store has understood a request, and the key may not make it. */
export class AccessDenied extends HearsayError {}

export class Bucket {
  /** The requests that have failed after all their attempts. */
  failures = 0;
  readonly #access: BucketAccess;
  readonly #prefix: string;
  readonly #signal: AbortSignal;
  readonly #signingKeys = new Map<string, ArrayBuffer>();
  readonly #downloads = new Downloads((id, offset) => this.#get(id, offset));
  #isEndpointRight = false;

  /** Each cluster has its own folder. Otherwise a trial restore would delete the newer files of its original. */
  constructor(access: BucketAccess, clusterId: string, signal: AbortSignal) {
    this.#access = access;
    this.#prefix = `${access.prefix}${clusterId.replace(/[^\w.-]/g, '_')}/`;
    this.#signal = signal;
  }

  async has(id: string): Promise<boolean> {
    const answer = await this.#call({ method: 'HEAD', url: this.#urlOf(id) });
    return Number(answer?.response?.headers['content-length']) === sizeIn(id);
  }

  /** A bucket with a retention of Object Lock demands a checksum, and every store knows `Content-MD5`. */
  async put(id: string, file: string): Promise<void> {
    const md5 = createHash('md5');
    for await (const chunk of createReadStream(file)) md5.update(chunk as Buffer);
    const headers = {
      'content-length': String(sizeIn(id)),
      'content-md5': md5.digest('base64'),
      'x-amz-content-sha256': hashIn(id),
    };
    await this.#call({ method: 'PUT', url: this.#urlOf(id), headers, file });
  }

  async read(id: string, offset: number, length: number): Promise<Uint8Array | null> {
    // HTTP has no empty range.
    if (length === 0) return (await this.has(id)) ? NO_BYTES : null;
    return this.#downloads.read(id, sizeIn(id), offset, length);
  }

  async remove(id: string): Promise<void> {
    this.#downloads.forget(id);
    await this.#call({ method: 'DELETE', url: this.#urlOf(id) });
  }

  /** Returns the ids that begin with `start`. */
  async list(start = ''): Promise<string[]> {
    const ids: string[] = [];
    const base = this.#access.url;
    const first = `${base}?list-type=2&prefix=${encodeURIComponent(this.#prefix + start)}`;
    for (let url = first; ;) {
      const answer = await this.#call({ method: 'GET', url });
      if (answer === null)
        throw this.#failure('it takes a listing for a file, as if the endpoint named the bucket');
      const xml = answer.text;
      ids.push(
        ...textsOf('Key', xml)
          .map((key) => key.slice(this.#prefix.length))
          .filter(isFileId),
      );
      // A page may be short or empty without being the last, and status 200 may come with invalid XML.
      const isWhole = xml.includes('</ListBucketResult>');
      this.#isEndpointRight ||= isWhole;
      if (isWhole && textsOf('IsTruncated', xml)[0] !== 'true') return ids;
      const [token] = textsOf('NextContinuationToken', xml);
      if (!isWhole || !token) throw this.#failure('its listing is incomplete');
      url = `${first}&continuation-token=${encodeURIComponent(token)}`;
    }
  }

  /**
   * With a wrong endpoint, a PUT succeeds and stores the file elsewhere. So this rejects until the store has answered a
   * listing, or has denied the key that right.
   */
  async expectRightEndpoint(id: string): Promise<void> {
    if (this.#isEndpointRight) return;
    await this.list(id).catch((error: unknown) => {
      if (!(error instanceof AccessDenied)) throw error;
      if (this.#access.repeatsBucket) throw this.#failure('the endpoint already names the bucket');
      this.#isEndpointRight = true;
    });
  }

  async #get(id: string, offset: number): Promise<Body | null> {
    const headers = offset === 0 ? {} : { range: `bytes=${offset}-${sizeIn(id) - 1}` };
    const answer = await this.#call({
      method: 'GET',
      url: this.#urlOf(id),
      headers,
      streams: true,
    });
    if (answer?.response === undefined) return null;
    const { response, status } = answer;
    // rclone sends a range with status 200, and another server may ignore the range.
    const length = Number(response.headers['content-length']);
    const isRange =
      status === 206 || 'content-range' in response.headers || length === sizeIn(id) - offset;
    if (isRange || offset === 0) return { response, offset };
    if (length === sizeIn(id)) return { response, offset: 0 };
    // The response does not show where its body begins.
    response.destroy();
    return this.#get(id, 0);
  }

  #urlOf(id: string): string {
    return `${this.#access.url}/${this.#prefix}${id}`;
  }

  /** Returns null if the object does not exist. Every call is idempotent, so a retry is safe. */
  async #call(call: Call): Promise<Answer | null> {
    const { keys } = this.#access;
    for (let attempt = 1; ; attempt++) {
      const answer = await this.#send(call).catch(
        (error: unknown): Answer => ({ status: 0, text: thrownText(error) }),
      );
      const { status, text } = answer;
      if (isSuccess(status)) return answer;
      const [code = ''] = textsOf('Code', text);
      const isAbsent = call.method === 'HEAD' || (call.method !== 'PUT' && code === 'NoSuchKey');
      if (status === 404 && isAbsent) return null;
      const mayBeOldKey = (status === 400 || status === 403) && CODES_OF_OLD_KEYS.has(code);
      if (mayBeOldKey) keys.onRefused?.();
      const mayPass = status === 0 || status === 429 || status >= 500 || PASSING_CODES.has(code);
      if (attempt === ATTEMPTS || !(mayPass || (mayBeOldKey && attempt === 1))) {
        if (code === 'InvalidObjectState') throw archived();
        const cause = code === '' && mayBeOldKey ? 'as for a wrong or expired key' : code;
        const Failure = status === 403 && code === 'AccessDenied' ? AccessDenied : HearsayError;
        throw this.#failure(
          status === 0 ? text : `${call.method} got ${status} ${cause}`.trim(),
          Failure,
        );
      }
      await sleep(randomInt(FIRST_PAUSE_MS * 2 ** attempt), null, { signal: this.#signal });
    }
  }

  async #send({ method, url, headers, file, streams }: Call): Promise<Answer> {
    const { keys, region } = this.#access;
    // Each day and each secret has its own signing key.
    if (this.#signingKeys.size > 8) this.#signingKeys.clear();
    const signed = await new AwsV4Signer({
      ...(await keys.current()),
      ...{ method, url, region, service: 's3', cache: this.#signingKeys },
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
    const status = response.statusCode ?? 0;
    if (streams && isSuccess(status)) return { status, text: '', response };
    const text = String(Buffer.concat((await response.toArray()) as Buffer[]));
    // A server may refuse before it has read the body.
    if (!request.writableEnded) request.destroy();
    return { status, text, response };
  }

  #failure(cause: string, Failure = HearsayError): HearsayError {
    this.failures++;
    return new Failure(
      'UNAVAILABLE',
      `the object store has failed (${cause}): check --files and the AWS variables of the replicas`,
    );
  }
}

const isSuccess = (status: number): boolean => status >= 200 && status < 300;

const archived = (): HearsayError =>
  new HearsayError(
    'REFUSED',
    'the object store has moved this file to an archive class (InvalidObjectState): restore the object there',
  );
