// SPDX-License-Identifier: Apache-2.0
/// <reference lib="es2020" />

// The types of node if the project has them. So this file needs no other package.
type Bytes = typeof globalThis extends {Buffer: {alloc(size: number): infer B}} ? B : Uint8Array;
type Signal = typeof globalThis extends {AbortSignal: {prototype: infer S}} ? S :
  {readonly aborted: boolean; readonly reason: unknown};
type Disposal = SymbolConstructor extends {readonly asyncDispose: infer S extends symbol} ?
  {[key in S]: () => Promise<void>} : {};

/** A string is written as UTF-8. */
export type Data = string | Uint8Array;
/** Milliseconds, or a text such as '1h30m'. */
export type Duration = number | string;

export interface CallOptions {
  /** Default 5 s. Only lock() and elect() take Infinity. */
  timeoutMs?: Duration;
}

export interface OpenOptions extends CallOptions {
  /** The file of an enrolled client. Addresses with tls:// need it. */
  credentials?: string | null;
  /** Those for a paired cluster. The client then uses the primary of the two. */
  otherCredentials?: string | null;
  /** The client sees only what is below this path. */
  root?: string | null;
  /** The client prefers members of this zone. */
  zone?: string | null;
  /** Open at once, also if no member listens. Each call waits for one until its timeout. */
  noWait?: boolean;
}

export interface ReadOptions extends CallOptions {
  /** Read the member's replica, which may be outdated. By default a read is linearizable. */
  local?: boolean;
}

export interface PutOptions extends CallOptions {
  /** Remove the value when this lease ends. */
  lease?: bigint;
  /** Remove the value after this time. */
  ttlMs?: Duration;
}

export interface WatchOptions extends CallOptions {
  /** The first revision to report. Default: the changes after the call. */
  from?: bigint | number;
  /** Begin with a 'put' for each present value, and then 'synced'. */
  existing?: boolean;
}

export interface LockOptions extends CallOptions {
  /** Of its lease; default 10 s. */
  ttlMs?: Duration;
  /** Describes the holder, for people. */
  holder?: string;
  /** Wait in the cluster's queue. A client has one place there; its further waiters follow in order. */
  fair?: boolean;
  /** Ends the wait. */
  signal?: Signal;
}

export interface TriggerOptions {
  /** A new trigger begins with the present values. */
  existing?: boolean;
  /** Another consumer takes over this long after this one has died; default 10 s. */
  ttlMs?: Duration;
  /** How long to wait while another consumer runs. Default: without limit. */
  waitMs?: Duration;
  /** End the run after this time without an event. Default: never. */
  idleMs?: Duration;
  holder?: string;
  /** Ends the run, after the handler has finished. */
  signal?: Signal;
}

export interface Value {
  data: Bytes;
  revision: bigint;
  version: bigint;
}

export interface Listing {
  revision: bigint;
  /** data is null if the child has only children. */
  entries: {name: string; data: Bytes | null; revision: bigint}[];
}

export interface TxnResult {
  /** false: the operations after otherwise() were applied. */
  succeeded: boolean;
  revision: bigint;
  results: {existed: boolean; data: Bytes | null}[];
}

export type Change =
  {kind: 'put'; path: string; data: Bytes; revision: bigint} |
  {kind: 'delete'; path: string; data: null; revision: bigint};
export type WatchEvent = Change | {kind: 'synced'; path: ''; data: null; revision: bigint};
/** 'compacted': changes were discarded. A 'put' follows for each value that may have changed. */
export type TriggerEvent = Change | {kind: 'compacted'; path: ''; data: null; revision: bigint};

export class BlixardError extends Error {
  private constructor();
  /** Such as 'BLX_ENOENT'. */
  readonly code: `BLX_E${string}`;
  /** Whether a write can have been applied. */
  readonly outcome: 'none' | 'not_applied' | 'unknown';
  /** After a conflict: the current revision. */
  readonly revision: bigint;
  /** The same call may succeed later. Check the outcome before you repeat a write. */
  readonly temporary: boolean;
}

/** Guards and operations that are applied at one revision, or not at all. */
export class Txn {
  ifAbsent(path: string): this;
  ifExists(path: string): this;
  ifValue(path: string, data: Data): this;
  ifRevision(path: string, revision: bigint | number): this;
  ifHeld(lock: Lock): this;
  put(path: string, data: Data): this;
  delete(path: string): this;
  deleteTree(path: string): this;
  get(path: string): this;
  /** The operations after this are applied if a guard does not hold. */
  otherwise(): this;
}

export interface Handle extends Disposal {
  readonly isClosed: boolean;
  /** The pointer, for the functions of native.C. */
  readonly handle: bigint;
  close(): Promise<void>;
}

export interface Watch extends Handle, AsyncIterable<WatchEvent> {
  /** Default: without limit. After BLX_ETIMEOUT the watch continues. */
  next(timeoutMs?: Duration): Promise<WatchEvent>;
}

/** A paused holder may lose its lock, so guard each write with Txn.ifHeld(). */
export interface Lock extends Handle {
  /** Greater than that of all earlier holders. */
  readonly fence: bigint;
  readonly path: string;
  /** How long the lock can be relied on without a renewal. 0: it is lost or released. */
  readonly leftMs: number;
  /** Is aborted when the lock is lost or released. */
  readonly signal: Signal;
  /** Resolves at the same time, and keeps the process alive until then. */
  waitLost(): Promise<void>;
}

/** Each write returns its revision. */
export interface Client extends Handle {
  get(path: string, options?: ReadOptions): Promise<Value>;
  list(path: string, options?: ReadOptions): Promise<Listing>;
  put(path: string, data: Data, options?: PutOptions): Promise<bigint>;
  putIfAbsent(path: string, data: Data, options?: PutOptions): Promise<bigint>;
  cas(path: string, expect: Data, data: Data, options?: PutOptions): Promise<bigint>;
  casRevision(path: string, revision: bigint | number, data: Data, options?: PutOptions): Promise<bigint>;
  delete(path: string, options?: CallOptions): Promise<bigint>;
  deleteTree(path: string, options?: CallOptions): Promise<bigint>;
  commit(txn: Txn, options?: CallOptions): Promise<TxnResult>;
  watch(pattern: string, options?: WatchOptions): Promise<Watch>;
  /** Handles each change at least once. If the handler throws, so does this, and the event is repeated. */
  trigger(name: string, pattern: string, handler: (event: TriggerEvent) => unknown,
    options?: TriggerOptions): Promise<void>;
  removeTrigger(name: string, options?: CallOptions): Promise<void>;
  /** Returns the id of a lease, which the caller renews. */
  grant(ttlMs?: Duration, options?: CallOptions): Promise<bigint>;
  renew(lease: bigint, options?: CallOptions): Promise<void>;
  revoke(lease: bigint, options?: CallOptions): Promise<void>;
  lock(name: string, options?: LockOptions): Promise<Lock>;
  elect(name: string, data: Data, options?: LockOptions): Promise<Lock>;
  elected(name: string, options?: ReadOptions): Promise<Value>;
  /** The state of the member, as blx_status() describes it. */
  status(options?: CallOptions): Promise<Record<string, unknown>>;
}

/** address is 'unix:PATH' or 'tls://HOST:PORT'; null: those in the credentials. */
export function open(address: string | null, options?: OpenOptions): Promise<Client>;

/** The whole C interface, through koffi. Nothing here is safe: follow the rules of the headers. */
export const native: {
  C: Record<string, (...args: any[]) => any>;
  constants: Record<string, number | string>;
  struct(name: string, fields?: object): any;
  copyBytes(pointer: bigint, len: number | bigint): Bytes;
  copyText(pointer: bigint): string;
  koffi: any;
};

export {};
