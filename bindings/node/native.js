// SPDX-License-Identifier: Apache-2.0
// The C interface of libblixard, declared to koffi from api.json when this module loads. The
// rest of the package does without it: koffi aborts the process if its worker is terminated.
'use strict';
const koffi = require('koffi');
const {library: file} = require('./addon');
const {api, constants} = require('./api');
const {eventOf, textOf} = require('./results');

const structs = new Map(api.structs.map((item) => [item.name, item]));
const callbacks = new Set(api.callbacks.map((item) => item.name));

// deep: node exports its own libuv and OpenSSL, and the library must not bind to these.
const library = koffi.load(file, {deep: true});

// koffi copies a text to the library. Texts from it stay pointers, for copyText().
function typeOf(variable, isInput) {
  if (isInput && variable.type === 'const char *') {
    return 'str';
  }
  const isPointer = variable.pointers > 0 || variable.callback || callbacks.has(variable.base);
  return isPointer ? 'void *' : variable.base;
}

for (const {name, fields} of api.structs) {
  koffi.struct(name, Object.fromEntries(fields.map((field) => {
    const type = typeOf(field, name.endsWith('_opts'));
    return [field.name, field.array ? koffi.array(type, field.array) : type];
  })));
}

function paramTypeOf(param) {
  if (param.array || (param.pointers === 1 && ['char', 'void'].includes(param.base))) {
    return param.array ? 'void *' : typeOf(param, true);
  }
  if (structs.has(param.base)) {
    // An output struct brings its size to the library.
    const pointer = koffi.pointer(param.base);
    return param.direction === 'in' ? pointer : koffi.inout(pointer);
  }
  if (param.direction === 'out') {
    return koffi.out(koffi.pointer(param.pointers === 2 ? 'void *' : param.base));
  }
  return typeOf(param, true);
}

// Each function is looked up at its first use, because libblixard-client has only some of them.
const C = {};
for (const {name, returns, params} of api.functions) {
  let found;
  Object.defineProperty(C, name, {
    get: () => (found ??= library.func(name, typeOf(returns, false), params.map(paramTypeOf))),
  });
}

/** Makes a struct that begins with its size. koffi sets missing fields to zero. */
function struct(name, fields) {
  return {...fields, size: koffi.sizeof(name)};
}

function copyBytes(pointer, len) {
  return Number(len) === 0 ? Buffer.alloc(0) : Buffer.from(koffi.decode(pointer, 'uint8_t', Number(len)));
}

function bytesOfText(pointer) {
  let len = 0;
  while (pointer && koffi.decode.uint8(pointer + BigInt(len)) !== 0) {
    len++;
  }
  return copyBytes(pointer, len);
}

function copyText(pointer) {
  const decoded = koffi.decode.string(pointer);
  return decoded.includes('\ufffd') ? textOf(bytesOfText(pointer)) : decoded;
}

function copyEvent({kind, path, value, value_len: len, revision}) {
  const data = kind === constants.BLX_EVENT_PUT ? copyBytes(value, len) : null;
  return eventOf({kind, path: bytesOfText(path), data, revision: BigInt(revision)});
}

module.exports = {C, api, constants, library, struct, copyBytes, copyEvent, copyText, koffi};
