/** Error messages that all transports share. Text from a peer is truncated and stripped of control characters. */

import { isError } from '../../base/any-realm.js';
import type { CloseReason } from '../ports/transport.js';

/** Close codes (RFC 6455, section 7.4.1; from 4000 on they are ours). */
export const CLOSE_CODES: Readonly<Record<CloseReason['kind'], number>> = {
  normal: 1000,
  'going-away': 1001,
  'protocol-error': 1002,
  'too-large': 1009,
  overloaded: 1013,
  version: 4001,
};

/** Bytes of UTF-8 that a close frame holds beside its code. */
const CLOSE_MESSAGE_BYTES = 123;

/** `text` without control characters, cut to what a close frame holds. */
export function closeMessage(text: string): string {
  const clean = text.replace(/[\u0000-\u001f\u007f-\u009f\u2028\u2029]/g, ' ');
  let bytes = 0;
  let shortened = '';
  for (const character of clean) {
    const point = character.codePointAt(0) ?? 0;
    bytes += point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
    if (bytes > CLOSE_MESSAGE_BYTES) break;
    shortened += character;
  }
  return shortened;
}

export const NO_ROOM: CloseReason = {
  kind: 'overloaded',
  message: 'no room for another connection: try again later or another address',
};

/** The argument for `onClose` at the side that closed. Null for a normal close. */
export function describeOwnClose(reason: CloseReason): string | null {
  return isOrdinary(CLOSE_CODES[reason.kind]) ? null : reason.message;
}

/** The argument for `onClose` at the side that received this close code and message. */
export function describePeerClose(code: number, message: string): string | null {
  if (isOrdinary(code)) return null;
  const said = closeMessage(message);
  return `the peer closed the connection (code ${code})${said === '' ? '' : `: ${said}`}`;
}

/** A peer that leaves, for good or to start again, is no error. */
function isOrdinary(code: number): boolean {
  return code === CLOSE_CODES.normal || code === CLOSE_CODES['going-away'];
}

/** Describes a connection that ended without a close frame. `errorCode` is a system code such as ECONNRESET. */
export function describeLoss(errorCode: string | null): string {
  if (errorCode === null) return NO_GOODBYE_WORDS;
  return errorCode === 'ECONNRESET' || errorCode === 'EPIPE'
    ? RESET_WORDS
    : `the connection broke (${errorCode})`;
}

const NO_GOODBYE_WORDS = 'the connection ended without a close frame: the peer died or was cut off';
const RESET_WORDS = 'the connection was reset by the peer';

/** True if the peer was killed or interrupted, which needs no warning. */
export const isDeparture = (words: string): boolean =>
  words === NO_GOODBYE_WORDS || words === RESET_WORDS;

/** A peer that answers no ping. */
export const SILENT_PEER_WORDS = 'the peer was silent for too long: it is dead or cut off';

/** A temporary failure: the host may exist. */
const RESOLVER_WORDS = 'the name could not be looked up because the DNS gives no answer';

export const isUnansweredName = (errorCode: string): boolean =>
  errorCode === 'EAI_AGAIN' || errorCode === 'EAI_FAIL';

const UNKNOWN_AUTHORITY =
  "is from an unknown authority: name the CA with --tls-ca FILE (the default is Node's list, not the system's)";

/** The error code of a dial whose peer rejects the certificate of this process. */
export const CERTIFICATE_REJECTED = 'CERTIFICATE_REJECTED';

const UNTRUSTED_CODES = [
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_SIGNATURE_FAILURE',
];

/** Returns null for a system error code that is no TLS failure. */
function describeTlsProblem(address: string, errorCode: string): string | null {
  const certificate = `the certificate of ${address}`;
  switch (errorCode) {
    case 'EPROTO':
      return `${address} does not support TLS, or not this version: use ws:// for a port without TLS`;
    case 'CERT_HAS_EXPIRED':
      return `${certificate} has expired: renew it, or set the clock of this machine right if it is ahead`;
    case 'CERT_NOT_YET_VALID':
      return `${certificate} is not valid yet, so the clock of this machine is probably behind: set that clock right`;
    case 'ERR_TLS_CERT_ALTNAME_INVALID':
      return `${certificate} is for other names: issue one for this host name or IP address, or for the dns:// name`;
    case 'INVALID_PURPOSE':
      return `${certificate} does not allow server authentication: issue one with serverAuth and clientAuth`;
    default:
      return UNTRUSTED_CODES.includes(errorCode) ? `${certificate} ${UNKNOWN_AUTHORITY}` : null;
  }
}

/** TLS failures need an operator; retrying does not help. */
export const isTlsProblem = (errorCode: string): boolean =>
  describeTlsProblem('', errorCode) !== null || errorCode === CERTIFICATE_REJECTED;

/** Describes a failed dial. */
export function describeDialError(address: string, errorCode: string): string {
  switch (errorCode) {
    case 'ECONNREFUSED':
      return `nothing listens at ${address}`;
    case 'ENOTFOUND':
      return `no host of that name: ${address}`;
    case 'EAI_AGAIN':
    case 'EAI_FAIL':
      return `${RESOLVER_WORDS}: ${address}`;
    case 'EHOSTUNREACH':
    case 'ENETUNREACH':
      return `no route to ${address}`;
    case 'ECONNRESET':
      return `${address} closed the connection during the handshake; a port with TLS needs wss://`;
    case 'ETIMEDOUT':
      return describeTimeout(address);
    default:
      return describeTlsProblem(address, errorCode) ?? `cannot reach ${address} (${errorCode})`;
  }
}

/** Describes a timeout. `limitMs` is given if this process set the limit. */
export function describeTimeout(address: string, limitMs?: number): string {
  return `${address} did not answer${limitMs === undefined ? ' in time' : ` within ${limitMs} ms`}`;
}

/** Why `address` cannot be listened on, and what to do. */
export function describeListenError(address: string, errorCode: string): string {
  switch (errorCode) {
    case 'EADDRINUSE':
      return `${address} is in use by another process: stop that one or choose another port`;
    case 'EADDRNOTAVAIL':
      return `${address} is not an address of this machine: listen on one of its own, such as 127.0.0.1`;
    case 'EACCES':
      return `not allowed to listen on ${address}: choose a port from 1024 upward`;
    case 'ENOTFOUND':
      return `cannot listen on ${address}: no host of that name`;
    case 'EAI_AGAIN':
    case 'EAI_FAIL':
      return `cannot listen on ${address}: ${RESOLVER_WORDS}; try again, or give an IP address such as 127.0.0.1`;
    default:
      return `cannot listen on ${address} (${errorCode})`;
  }
}

/** Returns an error's system code, such as ECONNREFUSED, or else its message. */
export function errorCodeOf(error: unknown): string {
  if (!isError(error)) return String(error);
  const { code } = error as NodeJS.ErrnoException;
  return typeof code === 'string' ? code : closeMessage(error.message);
}
