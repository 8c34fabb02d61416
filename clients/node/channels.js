// A channel to each address, made again when the certificate, key or CA is renewed.
'use strict';

const { X509Certificate, createPrivateKey } = require('node:crypto');
const { readFileSync, statSync } = require('node:fs');
const { grpc } = require('./api');

const OPTIONS = {
  'grpc.enable_retries': 0, // gRPC's own know nothing of reasons
  'grpc.max_receive_message_length': 32 << 20,
  'grpc.keepalive_time_ms': 20000, // finds a dead connection before the next traveller does
  'grpc.keepalive_timeout_ms': 5000,
  'grpc.keepalive_permit_without_calls': 1,
  'grpc.initial_reconnect_backoff_ms': 200,
  'grpc.max_reconnect_backoff_ms': 2000,
};

/** The channels of one version of the files. Each running call is a user, and so is Channels until a renewal. */
class Generation {
  users = 1;

  /** @param {string[]} targets @param {Buffer[]} contents the CA, the private key and the certificate */
  constructor(targets, [ca, key, cert]) {
    const credentials = grpc.credentials.createSsl(ca, key, cert);
    // An office's http_proxy and https_proxy are for the web. Only grpc_proxy is meant for these calls.
    const options = { ...OPTIONS, 'grpc.enable_http_proxy': process.env.grpc_proxy ? 1 : 0 };
    this.channels = new Map(targets.map((target) => [target, new grpc.Client(target, credentials, options)]));
  }

  release() {
    if (--this.users === 0)
      this.channels.forEach((channel) => channel.close());
  }
}

class Channels {
  #targets;
  #files;
  #stamp;
  /** @type {Generation | null} */
  #open;

  /** @param {string[]} targets @param {string[]} files the paths of the CA, the private key and the certificate */
  constructor(targets, files) {
    this.#targets = targets;
    this.#files = files;
    this.#stamp = this.#stampFiles();
    this.#open = new Generation(targets, files.map((file) => readFileSync(file)));
  }

  /** @returns {Generation} the channels of the newest files, which stay open until their release() */
  use() {
    if (!this.#open)
      throw Object.assign(new Error(), { code: grpc.status.CANCELLED, details: 'the client is closed; make a new one' });
    this.#renew(this.#open);
    this.#open.users++;
    return this.#open;
  }

  close() {
    this.#open?.release();
    this.#open = null;
  }

  /** Uses changed files once they fit each other. @param {Generation} former */
  #renew(former) {
    try {
      const stamp = this.#stampFiles();
      if (stamp === this.#stamp)
        return;
      const [ca, key, cert] = this.#files.map((file) => readFileSync(file));
      if (!(new X509Certificate(ca).raw.length && new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))))
        return;
      this.#open = new Generation(this.#targets, [ca, key, cert]);
      this.#stamp = stamp;
    } catch {
      return; // a renewal is half done
    }
    former.release();
  }

  #stampFiles() {
    return this.#files.map((file) => statSync(file)).map(({ ino, size, ctimeMs }) => [ino, size, ctimeMs]).join();
  }
}

module.exports = { Channels };
