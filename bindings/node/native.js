// SPDX-License-Identifier: Apache-2.0
// The C interface of libblixard, declared to koffi from api.json when this module loads.
'use strict';
const fs = require('fs');
const koffi = require('koffi');

// A package has its own file, from its script "prepare". The others are of the development package.
const places = [`${__dirname}/api.json`, '/usr/local/share/blixard/api.json', '/usr/share/blixard/api.json'];
const source = process.env.BLIXARD_API_JSON ?? places.find(fs.existsSync);
if (source === undefined) {
  throw new Error(`blixard: api.json is not at ${places.join(' or ')}; ` +
    'let npm run the script "prepare" of this package, or set BLIXARD_API_JSON');
}
const api = JSON.parse(fs.readFileSync(source, 'utf8'));
const structs = new Map(api.structs.map((item) => [item.name, item]));
const callbacks = new Set(api.callbacks.map((item) => item.name));
const constants = Object.fromEntries(
  [...api.constants, ...api.enums.flatMap((item) => item.values)].map((c) => [c.name, c.value]));

// deep: node exports its own libuv and OpenSSL, and the library must not bind to these.
const library = koffi.load(process.env.BLIXARD_LIBRARY ?? 'libblixard-client.so.0', {deep: true});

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

/** If the text is not UTF-8, its upper bytes become %XX, which in a path means the same bytes. */
function copyText(pointer) {
  const decoded = koffi.decode.string(pointer);
  if (!decoded.includes('\ufffd')) {
    return decoded;
  }
  let escaped = '';
  for (let byte; (byte = koffi.decode.uint8(pointer++)) !== 0;) {
    escaped += byte < 0x80 ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase()}`;
  }
  return escaped;
}

function copyEvent({kind, path, value, value_len: len, revision}) {
  const name = ['put', 'delete', 'synced', 'compacted'].find(
    (other) => constants[`BLX_EVENT_${other.toUpperCase()}`] === kind);
  const data = name === 'put' ? copyBytes(value, len) : null;
  return {kind: name, path: path ? copyText(path) : '', data, revision: BigInt(revision)};
}

module.exports = {C, api, constants, library, struct, copyBytes, copyEvent, copyText, koffi};
