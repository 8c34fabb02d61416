// The address that each gRPC service uses, and for how long.
'use strict';

const LAST_RESORT_MS = 3000;
// A repeat at the same node would fail again, but another node has its own disk and pack.
const NODE_FAULTS = new Set(['STORE_FULL', 'STORE_MAP_FULL', 'STORE_CORRUPT', 'STORE_KEY', 'TEMPLATE_MODEL', 'PACK_INVALID']);

/** @typedef {{ retryable: boolean, reason: string }} Failure */

/** @param {Failure} error */
const endsChoice = (error) => error.retryable || NODE_FAULTS.has(error.reason);

class Choices {
  #targets;
  #returnAfter;
  /** @type {Map<string, { target: string, since: number, lasts: number, failed: boolean }>} */
  #chosen = new Map();

  /** @param {string[]} targets @param {number} returnAfter */
  constructor(targets, returnAfter) {
    this.#targets = targets;
    this.#returnAfter = returnAfter;
  }

  /** Returns the chosen address alone, or all addresses in the order in which their health is asked. @param {string} service */
  candidates(service) {
    const choice = this.#chosen.get(service), now = performance.now();
    if (choice && now - choice.since < choice.lasts) {
      const after = this.#targets.indexOf(choice.target) + 1;
      return choice.failed ? [...this.#targets.slice(after), ...this.#targets.slice(0, after)] : [choice.target];
    }
    if (choice && !choice.failed) // other calls stay there, and need not wait for an address that is still silent
      choice.since = now;
    return this.#targets;
  }

  /** @param {string} service @param {string} target */
  keep(service, target) {
    const lasts = target === this.#targets[0] ? Infinity : this.#returnAfter;
    this.#chosen.set(service, { target, since: performance.now(), lasts, failed: false });
  }

  /**
   * Notes how a try or a stream has ended, unless another call has moved on already.
   * @param {string} service @param {string} target @param {Failure | undefined} error @param {boolean} lastResort
   */
  note(service, target, error, lastResort) {
    const choice = this.#chosen.get(service);
    if (choice?.target !== target || choice.failed)
      return;
    if (error && endsChoice(error))
      this.#chosen.set(service, { target, since: performance.now(), lasts: this.#returnAfter, failed: true });
    else if (lastResort)
      choice.lasts = Math.min(LAST_RESORT_MS, this.#returnAfter);
  }
}

module.exports = { Choices, endsChoice };
