// SPDX-License-Identifier: Apache-2.0
// Loads the addon (addon/), which is installed with the library, and awaits its calls.
'use strict';
const path = require('path');

const ADDON = 'libblixard-node.so.0';
const ADDON_VERSION = 1; // the least that has all functions that this package calls
const library = process.env.BLIXARD_LIBRARY ?? 'libblixard-client.so.0';

function load() {
  const causes = [];
  for (const file of library.includes('/') ? [`${path.dirname(library)}/${ADDON}`, ADDON] : [ADDON]) {
    const loaded = {exports: {}};
    try {
      process.dlopen(loaded, file);
      if (loaded.exports.version >= ADDON_VERSION) {
        return loaded.exports;
      }
      causes.push(`${file} is older than this package`);
    } catch (error) {
      causes.push(error.message);
    }
  }
  throw new Error(`blixard: ${causes.join('; ')}. It comes with libblixard-client 0.4 or later; install that, ` +
    'or set BLIXARD_LIBRARY to a library that has it in its directory');
}

const calls = new Map(); // in progress, by id
const readers = new Map(); // who waits for a handle's descriptor, by its record
let lastId = 0;
let holds = 0;

const addon = load().attach({
  library,
  onCall(id, error, result, isEvent) {
    const call = calls.get(id);
    if (isEvent) {
      call.onEvent(result);
    } else if (calls.delete(id)) {
      call.release();
      call.resolve({error, result});
    }
  },
  onReadable: (record) => readers.get(record)?.(),
});

process.on('exit', () => addon.exit({}));

/** Keeps the process alive until the function that it returns is called, which must be once. */
function keepAlive() {
  if (holds++ === 0) {
    addon.keepAlive({is: true});
  }
  return () => --holds === 0 && addon.keepAlive({is: false});
}

/** Starts a call. Its answer is {error} or {result}. */
function start(name, args, onEvent) {
  const id = ++lastId;
  addon[name]({...args, id});
  return {id, answer: new Promise((resolve) => calls.set(id, {resolve, onEvent, release: keepAlive()}))};
}

module.exports = {addon, constants: addon.constants, keepAlive, library, readers, start};
