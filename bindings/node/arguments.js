// SPDX-License-Identifier: Apache-2.0
// Checks the arguments of a program, and converts them for C.
'use strict';
const {C, constants, struct, koffi} = require('./native');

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

// A copy, because a transaction keeps it. A Buffer would take its whole pool to another thread.
function bytes(value) {
  const copy = new Uint8Array(Buffer.from(value));
  return [copy, copy.length];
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
  const [ret, error] = [[0], struct('blx_error')];
  if (C.blx_parse_quantity(text(value), constants.BLX_QUANTITY_MS, 0, constants.BLX_FOREVER, ret,
    null, error) < 0) {
    throw new TypeError(`blixard: the duration ${error.message}`);
  }
  return Number(ret[0]);
}

function milliseconds(value) {
  return Math.max(0, Math.min(Math.ceil(duration(value)), constants.BLX_FOREVER));
}

function adviceOn(name, known) {
  const [ret, error] = [[0], struct('blx_error')];
  const names = koffi.as([...known, null], 'const char **');
  for (const guess of [name, `${name}Ms`]) {
    if (C.blx_parse_name(guess, names, ret, null) === 0) {
      return `"${name}"; did you mean ${known[ret[0]]}?`;
    }
  }
  C.blx_parse_name(name, names, ret, error);
  return error.message;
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

module.exports = {text, optionalText, bytes, duration, milliseconds, options};
