// SPDX-License-Identifier: Apache-2.0
'use strict';
const {C, copyText} = require('./native');

/** A failure of the library. The second argument has the fields of a blx_error. */
class BlixardError extends Error {
  constructor(code, {outcome = 0, revision = 0, message} = {}) {
    super(message || copyText(C.blx_strerror(code)));
    this.name = 'BlixardError';
    this.code = copyText(C.blx_err_name(code));
    this.outcome = ['none', 'not_applied'][outcome] ?? 'unknown';
    this.revision = BigInt(revision);
    this.temporary = C.blx_err_is_temporary(code) !== 0;
  }
}

/** Returns the result of a function that may be a negative code, or throws. */
function checked(code, error) {
  if (code < 0) {
    throw new BlixardError(code, error);
  }
  return code;
}

module.exports = {BlixardError, checked};
