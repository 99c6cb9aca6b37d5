// SPDX-License-Identifier: Apache-2.0
// Converts what the addon returns.
'use strict';
const {constants} = require('./addon');

const KINDS = new Map(['put', 'delete', 'synced', 'compacted'].map(
  (kind) => [constants[`BLX_EVENT_${kind.toUpperCase()}`], kind]));

/** If the bytes are not UTF-8, the upper ones become %XX, which in a path means the same bytes. */
function textOf(bytes) {
  const decoded = bytes.toString();
  return decoded.includes('\ufffd') ?
    bytes.toString('latin1').replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`) :
    decoded;
}

function eventOf({kind, path, data, revision}) {
  return {kind: KINDS.get(kind), path: textOf(path), data, revision};
}

module.exports = {eventOf, textOf};
