// A channel to each address, made again when the certificate, key or CA is renewed, or when the address has not answered.
'use strict';

const { X509Certificate, createPrivateKey } = require('node:crypto');
const { readFileSync, statSync } = require('node:fs');
const { isIP } = require('node:net');
const { grpc } = require('./api');

const OPTIONS = {
  'grpc.enable_retries': 0, // gRPC's own know nothing of reasons
  'grpc.max_receive_message_length': 256 << 20,
  'grpc.keepalive_time_ms': 20000, // finds a dead connection before the next traveller does
  'grpc.keepalive_timeout_ms': 5000,
  'grpc.keepalive_permit_without_calls': 1,
  'grpc.initial_reconnect_backoff_ms': 200,
  'grpc.max_reconnect_backoff_ms': 2000,
  'grpc.use_local_subchannel_pool': 1, // or a new channel would inherit the connection of a failed one
};
// The age in milliseconds at which a channel without an answer is replaced. A slow handshake gets time to finish.
const REPLACED_AT = new Map([['UNAVAILABLE', 200], ['DEADLINE_EXCEEDED', 4000]]);
// TLS allows no IP address as the server's name (SNI), and Node refuses one. grpc-js always sends a name, so it gets this one.
const NO_NAME = 'ip-address.invalid';

/** @typedef {{ key: Buffer, cert: Buffer }} Pair */

/** Returns the IP address in one of gRPC's targets, or undefined if it has a host name. @param {string} target */
function addressIn(target) {
  const place = target.replace(/^(dns|ipv4|ipv6):(\/\/[^/]*\/)?/, '');
  const host = isIP(place) ? place : place.replace(/:\d+$/, '').replace(/^\[(.*)]$/, '$1');
  return isIP(host) ? host.replace(/%.*/, '') : undefined; // a certificate has no zone
}

/**
 * Credentials that accept only a certificate for this IP address, whatever name the handshake has sent. TLS checks the chain first.
 * @param {string} address @param {Buffer} ca @param {Pair} pair
 */
function credentialsFor(address, ca, { key, cert }) {
  /** @type {typeof import('node:tls').checkServerIdentity} */
  const check = (_, { raw, subjectaltname }) => (new X509Certificate(raw).checkIP(address) ? undefined
    : new Error(`the service's certificate is not for the address ${address}, but for: ${subjectaltname ?? 'no name'}`));
  return grpc.credentials.createSsl(ca, key, cert, { checkServerIdentity: check });
}

/**
 * A channel. Each running call is a user, and so is Channels until it replaces the channel.
 * A failed channel would recover too late, because gRPC and TCP pause ever longer.
 */
class Link {
  users = 1;
  firstUsed = Infinity;
  expires = Infinity;
  refused = false;

  /** @param {string} target @param {Buffer} ca @param {Pair} pair */
  constructor(target, ca, pair) {
    const address = addressIn(target);
    const credentials = address ? credentialsFor(address, ca, pair) : grpc.credentials.createSsl(ca, pair.key, pair.cert);
    const options = address ? { ...OPTIONS, 'grpc.ssl_target_name_override': NO_NAME } : OPTIONS;
    this.pair = pair;
    // An office's http_proxy and https_proxy are for the web. Only grpc_proxy is meant for these calls.
    this.channel = new grpc.Client(target, credentials, { ...options, 'grpc.enable_http_proxy': process.env.grpc_proxy ? 1 : 0 });
  }

  /** @param {{ code: string, reason: string }} [error] */
  note(error) {
    this.refused ||= error?.reason ? error.reason === 'PEER_IDENTITY' : error?.code === 'UNAVAILABLE';
    this.expires = error && !error.reason ? this.firstUsed + (REPLACED_AT.get(error.code) ?? Infinity) : Infinity;
  }

  hasFailed() {
    return performance.now() >= this.expires;
  }

  release() {
    if (--this.users === 0)
      this.channel.close();
  }
}

/** TLS would skip a last CA that is only half written. @param {Buffer} ca */
const isWhole = (ca) => new X509Certificate(ca).raw.length && ca.lastIndexOf('-----BEGIN CERTIFICATE') <= ca.lastIndexOf('-----END CERTIFICATE-----');

class Channels {
  #files;
  #stamp;
  #ca;
  /** @type {Pair} */
  #newest;
  /** @type {Pair} the last one that worked */
  #accepted;
  /** @type {Map<string, Link>} */
  #open = new Map();

  /** @param {string[]} targets @param {string[]} files the paths of the CA, the private key and the certificate */
  constructor(targets, files) {
    this.#files = files;
    this.#stamp = this.#stampFiles();
    const [ca, key, cert] = files.map((file) => readFileSync(file));
    this.#ca = ca;
    this.#accepted = this.#newest = { key, cert };
    targets.forEach((target) => this.#connect(target, this.#newest));
  }

  /** @param {string} target @returns {Link} a channel with the newest files, which stays open until its release() */
  use(target) {
    const link = this.#refresh(target);
    link.users++;
    link.firstUsed = Math.min(link.firstUsed, performance.now());
    return link;
  }

  /**
   * Returns the address's pair if no service has accepted it yet. A refused pair gets further trials.
   * @param {string} target @param {number} returnAfter
   */
  pairOnTrial(target, returnAfter) {
    const link = this.#open.get(target);
    if (link && link.pair !== this.#newest && (link.refused || link.hasFailed() || performance.now() - link.firstUsed >= returnAfter))
      this.#connect(target, this.#newest);
    const { pair } = this.#refresh(target);
    return pair === this.#newest && pair !== this.#accepted ? pair : undefined;
  }

  /** @param {Pair} pair */
  accept(pair) {
    if (pair === this.#newest)
      this.#accepted = pair;
  }

  close() {
    this.#open.forEach((link) => link.release());
  }

  /** @param {string} target */
  #refresh(target) {
    this.#renew();
    const link = this.#open.get(target);
    if (!link || (link.refused && link.pair !== this.#accepted))
      return this.#connect(target, this.#accepted);
    return link.hasFailed() ? this.#connect(target, link.pair) : link;
  }

  /** @param {string} target @param {Pair} pair */
  #connect(target, pair) {
    const link = new Link(target, this.#ca, pair);
    this.#open.get(target)?.release();
    this.#open.set(target, link);
    return link;
  }

  /** Uses changed files once they fit each other. */
  #renew() {
    try {
      const stamp = this.#stampFiles();
      if (stamp === this.#stamp)
        return;
      const [ca, key, cert] = this.#files.map((file) => readFileSync(file));
      if (!(isWhole(ca) && new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))))
        return;
      grpc.credentials.createSsl(ca, key, cert); // it throws if TLS cannot use them
      this.#ca = ca;
      this.#newest = { key, cert };
      this.#stamp = stamp;
    } catch {
      return; // a renewal is half done
    }
    this.#open.forEach((_, target) => this.#connect(target, this.#newest));
  }

  #stampFiles() {
    return this.#files.map((file) => statSync(file)).map(({ ino, size, ctimeMs }) => [ino, size, ctimeMs]).join();
  }
}

module.exports = { Channels };
