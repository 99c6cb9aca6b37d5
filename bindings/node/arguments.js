// SPDX-License-Identifier: Apache-2.0
// Checks the arguments of a program, and converts them for C.
'use strict';
const {addon, constants} = require('./addon');

// C would end the text at a NUL, and then act on another path.
function text(value) {
  if (typeof value !== 'string' || value.includes('\0')) {
    throw new TypeError('blixard: a text must be a string without NUL');
  }
  return value;
}

function optionalText(value) {
  return value === undefined || value === null ? null : text(value);
}

// A copy, because a transaction or a queued call keeps it.
function bytes(value) {
  return Buffer.from(typeof value === 'string' ? value : Buffer.from(value));
}

/** For a revision or a lease. */
function unsigned(value) {
  if (typeof value !== 'bigint' && !Number.isFinite(value)) {
    throw new TypeError('blixard: a revision or a lease must be a BigInt or a number');
  }
  return typeof value === 'bigint' ? value : BigInt(Math.trunc(value));
}

/** Takes milliseconds, or a text for the parser of the library. Infinity stays. */
function duration(value) {
  const ms = Number(value ?? 0);
  if (!Number.isNaN(ms) && typeof (value ?? 0) !== 'object') {
    return ms;
  }
  if (typeof value !== 'string') {
    throw new TypeError('blixard: a duration must be milliseconds, or a text such as "1h30m"');
  }
  const {error, result} = addon.parseDuration({text: text(value)});
  if (error) {
    throw new TypeError(`blixard: the duration ${error.message}`);
  }
  return result;
}

function milliseconds(value) {
  return Math.max(0, Math.min(Math.ceil(duration(value)), constants.BLX_FOREVER));
}

function adviceOn(name, names) {
  const [plain, timed] = [name, `${name}Ms`].map((guess) => addon.parseName({text: guess, names}));
  const index = plain.result ?? timed.result;
  return index === undefined ? plain.error.message : `"${name}"; did you mean ${names[index]}?`;
}

/** Returns the options of a call, which must all be known. */
function options(call, given, known) {
  if (typeof (given ?? {}) !== 'object') {
    throw new TypeError(`blixard: ${call}(): the options must be an object with ${known.join(', ')}`);
  }
  const unknown = Object.keys(given ?? {}).find((name) => !known.includes(name));
  if (unknown !== undefined) {
    throw new TypeError(`blixard: ${call}(): unknown option ${adviceOn(unknown, known)}`);
  }
  return given ?? {};
}

module.exports = {text, optionalText, bytes, unsigned, duration, milliseconds, options};
