// SPDX-License-Identifier: Apache-2.0
'use strict';
const {addon} = require('./addon');

/** A failure of the library. The second argument has the fields of a blx_error. */
class BlixardError extends Error {
  constructor(code, {outcome = 0, revision = 0, message} = {}) {
    const described = addon.describeCode({code});
    super(message || described.message);
    this.name = 'BlixardError';
    this.code = described.name;
    this.outcome = ['none', 'not_applied'][outcome] ?? 'unknown';
    this.revision = BigInt(revision);
    this.temporary = described.temporary;
  }
}

/** Returns the result of an answer of the addon, or throws its error. */
function resultOf({error, result}) {
  if (error) {
    throw new BlixardError(error.code, error);
  }
  return result;
}

module.exports = {BlixardError, resultOf};
