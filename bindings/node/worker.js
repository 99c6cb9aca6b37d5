// SPDX-License-Identifier: Apache-2.0
// Makes the calls of threads.js. Pointers are numbers of the whole process, so they go as they are.
'use strict';
const {parentPort} = require('worker_threads');
const {C, api, constants, struct, copyEvent, copyText, koffi} = require('./native');

const functions = new Map(api.functions.map((item) => [item.name, item]));
const callbacks = new Map();
const ops = new Map(); // of the asynchronous calls in progress, by id
let drained; // shared with the main thread when it exits

// What a callback only borrows. koffi gives a callback the upper half of uint64_t as negative numbers.
const KEEP = {
  blx_read_cb: (value) => C.blx_value_ref(value),
  blx_json_cb: copyText,
  blx_lease_cb: (id) => BigInt.asUintN(64, BigInt(id)),
};

function register(name, listener) {
  const {returns, params} = api.callbacks.find((item) => item.name === name);
  const types = params.map((param) => (param.pointers > 0 ? 'void *' : param.base));
  return koffi.register(listener, koffi.pointer(koffi.proto(returns.base, types)));
}

function reportIfDrained() {
  if (drained && ops.size === 0) {
    Atomics.store(drained, 0, 1);
    Atomics.notify(drained, 0);
  }
}

function finish(id, answer) {
  C.blx_op_free(ops.get(id));
  ops.delete(id);
  parentPort.postMessage({id, ...answer});
  reportIfDrained();
}

function callbackOf(name) {
  if (!callbacks.has(name)) {
    callbacks.set(name, register(name, (code, error, result, ...rest) => {
      const answer = code < 0 ? {error: koffi.decode(error, 'blx_error')} : {result: KEEP[name]?.(result) ?? result};
      setImmediate(finish, Number(rest.at(-1)), {code, ...answer}); // once koffi has left the callback
    }));
  }
  return callbacks.get(name);
}

// Each returns the answer, unless a callback sends it.
const kinds = {
  request(id, name, args) {
    const [op, error] = [[null], struct('blx_error')];
    const callback = callbackOf(functions.get(name).params[args.length].base);
    const code = drained ? constants.BLX_ECANCELED : C[name](...args, callback, BigInt(id), op, error);
    return code < 0 ? {code, error} : void ops.set(id, op[0]);
  },

  drain(id, name, [shared]) {
    drained = shared;
    ops.forEach((op) => C.blx_op_cancel(op));
    reportIfDrained();
  },

  block(id, name, args) {
    const [ret, error] = [[null], struct('blx_error')];
    const rest = functions.get(name).params.slice(args.length);
    const code = C[name](...args, ...rest.map((param, i) => (param.name === 'error' ? error : i === 0 ? ret : null)));
    if (code === 0 && rest[0].base === 'char') {
      const result = copyText(ret[0]);
      C.blx_free(ret[0]);
      return {code, result};
    }
    return {code, error, result: ret[0]};
  },

  // trigger.js describes the shared memory.
  trigger(id, name, [shared, ...args]) {
    const [verdict, state] = [shared.subarray(0, 1), shared.subarray(1)];
    const error = struct('blx_error');
    const callback = register('blx_trigger_cb', (event) => {
      try {
        parentPort.postMessage({id, event: copyEvent(koffi.decode(event, 'blx_event'))});
        Atomics.wait(verdict, 0, -1);
        return Atomics.compareExchange(verdict, 0, constants.BLX_TRIGGER_ACK, -1);
      } catch { // koffi would return 0, which acknowledges the event
        return constants.BLX_TRIGGER_FAIL;
      }
    });
    try {
      const isWanted = Atomics.compareExchange(state, 0, 0, 1) === 0;
      return {code: isWanted ? C[name](...args, callback, null, error) : 0, error};
    } finally {
      Atomics.store(state, 0, 2);
      Atomics.notify(state, 0);
      koffi.unregister(callback);
    }
  },
};

parentPort.on('message', (message) => {
  if (message === null) {
    parentPort.close();
    return;
  }
  const {id, kind, name, args} = message;
  let answer;
  try {
    answer = kinds[kind](id, name, args);
  } catch (thrown) {
    answer = {thrown};
  }
  if (answer) {
    parentPort.postMessage({id, ...answer});
  }
});
