-- SPDX-License-Identifier: Apache-2.0
-- libblixard for LuaJIT. Calls block. They return their result, or nil and an error. README.md
-- lists them.
local ffi = require("ffi")
local api = require("blixard_api")
local C = ffi.load(os.getenv("BLIXARD_LIBRARY") or "libblixard-client.so.0")

local blixard = { C = C, api = api }

local function class()
	local methods = {}
	methods.__index = methods
	return methods
end
local Client, Txn, Watch, Lock, Error = class(), class(), class(), class(), class()

-- Conversions ------------------------------------------------------------------------------------

-- Makes a struct that begins with its size. The _init function of a later library would write more.
local function struct(name, fields)
	local made = ffi.new(name, fields or {})
	made.size = ffi.sizeof(name)
	return made
end
blixard.struct = struct

-- C would end the text at a NUL, and then act on another path.
local function text(value)
	assert(type(value) == "string", "blixard: a text must be a string")
	assert(not value:find("\0", 1, true), "blixard: a text must not contain a NUL")
	return value
end

local function bytes(data, len)
	return data ~= nil and ffi.string(data, len) or nil
end

-- Takes a number, or a text for the parser of the library.
local function milliseconds(ms)
	if type(ms) == "string" and not tonumber(ms) then
		local value, why = ffi.new("uint64_t[1]"), struct("blx_error")
		if C.blx_parse_quantity(text(ms), api.BLX_QUANTITY_MS, 0, api.BLX_FOREVER, value, nil, why) < 0 then
			error("blixard: the duration " .. ffi.string(why.message))
		end
		return tonumber(value[0])
	end
	return math.max(0, math.min(math.ceil(ms or 0), api.BLX_FOREVER))
end

function Error:__tostring()
	return self.message
end

local OUTCOMES = { [api.BLX_OUTCOME_NONE] = "none", [api.BLX_OUTCOME_NOT_APPLIED] = "not_applied" }

local function failure(code, report)
	local message = ffi.string(report.message)
	return nil, setmetatable({
		code = ffi.string(C.blx_err_name(code)),
		outcome = OUTCOMES[report.outcome] or "unknown",
		revision = report.revision,
		message = message ~= "" and message or ffi.string(C.blx_strerror(code)),
	}, Error)
end

-- Calls perform(ret, error). Returns what it has put into ret, or true if there is no ret_type.
local function call(ret_type, perform)
	local ret, report = ret_type and ffi.new(ret_type .. "[1]"), struct("blx_error")
	local code = perform(ret, report)
	if code < 0 then
		return failure(code, report)
	end
	return not ret_type or ret[0]
end

local function handle(object)
	return object.handle or error("blixard: the handle is closed")
end

-- A finalizer of the program may run at any allocation, and close a handle whose pointer a method
-- has already read. So such a close waits until no method runs.
--
-- A hook may raise an error at any line, as the interpreter does for Ctrl-C. So depth is only ever
-- raised inside xpcall(), and a pointer is with its owner before the library has returned it.
local depth, closes = 0, {}

local function restore(before, ...)
	depth = before
	return ...
end

local function enter(before, method, ...)
	depth = before + 1
	return restore(before, method(...))
end

local function leave(before, ok, ...)
	depth = before -- the handler of xpcall() does not run for a lack of memory
	while depth == 0 and #closes > 0 do
		local close = table.remove(closes)
		if close then -- a finalizer may have been faster
			close()
		end
	end
	if not ok then
		error((...), 0)
	end
	return ...
end

local function guarded(method)
	return function(...)
		local before = depth
		local function on_error(cause)
			depth = before
			return cause
		end
		return leave(before, xpcall(enter, on_error, before, method, ...))
	end
end

local function deferred(close)
	close = guarded(close)
	return function(object)
		if depth == 0 then
			return close(object)
		end
		table.insert(closes, function()
			close(object)
		end)
	end
end

-- Clients ----------------------------------------------------------------------------------------

-- The library writes the pointer into the cell. The pointer is forgotten and freed in one line,
-- and in this order, because a signal during free() raises its error just after it.
local function empty(object, free)
	local made
	made, object.handle, object.cell[0] = object.cell[0], nil, nil; free(made)
end

-- Calls perform(cell, error), and returns the object.
local function fill(object, perform)
	local ok, err = call(nil, function(_, e)
		return perform(object.cell, e)
	end)
	if not ok then
		return nil, err
	end
	object.handle = object.cell[0]
	return object
end

function blixard.open(address, options)
	local credentials, root = options and options.credentials, options and options.root
	local opts = struct("blx_client_opts")
	opts.credentials, opts.root = credentials and text(credentials), root and text(root)
	opts.flags = options and options.no_wait and api.BLX_CLIENT_NO_WAIT or 0
	-- One finalizer ends the watches and locks too, because they must end first. The options
	-- stay referenced, so that the collector cannot free their texts during the call.
	local client = setmetatable(
		{ cell = ffi.new("blx_client *[1]"), children = {}, options = options, finalizer = newproxy(true) }, Client)
	getmetatable(client.finalizer).__gc = function()
		client:close()
	end
	return fill(client, function(cell, e)
		return C.blx_client_open(address and text(address), opts, cell, e)
	end)
end

local function close_child(child)
	empty(child, child.free)
	child.client.children[child] = nil
end

Client.close = deferred(function(self)
	for child in pairs(self.children) do
		close_child(child)
	end
	empty(self, C.blx_client_free)
end)

-- kind is "watch" or "lock".
local function open_child(client, methods, kind, perform)
	local cell, free = ffi.new("blx_" .. kind .. " *[1]"), C["blx_" .. kind .. "_free"]
	local child = setmetatable({ cell = cell, client = client, free = free }, methods)
	client.children[child] = true
	local ok, opened, err = pcall(fill, child, perform)
	if not (ok and opened) then
		close_child(child)
	end
	if not ok then
		error(opened, 0)
	elseif not opened then
		return nil, err
	end
	return opened
end

local function options_of(client, name, fields)
	local opts = struct(name, fields)
	opts.timeout_ms = milliseconds(client.timeout_ms)
	return opts
end

-- The store --------------------------------------------------------------------------------------

local function read_options(client, name)
	return options_of(client, name, { consistency = client.consistency or api.BLX_READ_LINEARIZABLE })
end

function Client:get(path)
	local value, err = call("blx_value *", function(ret, e)
		return C.blx_get(handle(self), text(path), read_options(self, "blx_read_opts"), ret, nil, e)
	end)
	if not value then
		return nil, err
	end
	local copy = {
		data = bytes(C.blx_value_data(value), C.blx_value_len(value)) or "",
		revision = C.blx_value_revision(value),
		version = C.blx_value_version(value),
	}
	C.blx_value_free(value)
	return copy
end

function Client:list(path)
	local list, err = call("blx_list *", function(ret, e)
		return C.blx_list_children(handle(self), text(path), read_options(self, "blx_list_opts"), ret, e)
	end)
	if not list then
		return nil, err
	end
	local entries, entry = { revision = C.blx_list_revision(list) }, struct("blx_list_entry")
	for i = 1, tonumber(C.blx_list_count(list)) do
		assert(C.blx_list_at(list, i - 1, entry) == 0)
		entries[i] = {
			name = ffi.string(entry.name),
			data = entry.has_value ~= 0 and (bytes(entry.value, entry.value_len) or "") or nil,
			revision = entry.revision,
		}
	end
	C.blx_list_free(list)
	return entries
end

local function write(client, fields, perform)
	return call("uint64_t", function(ret, e)
		return perform(handle(client), options_of(client, "blx_write_opts", fields), ret, e)
	end)
end

function Client:put(path, data, lease)
	return write(self, { lease_id = lease }, function(client, opts, ret, e)
		return C.blx_put(client, text(path), data, #data, opts, ret, e)
	end)
end

function Client:put_if_absent(path, data)
	return write(self, {}, function(client, opts, ret, e)
		return C.blx_put_if_absent(client, text(path), data, #data, opts, ret, e)
	end)
end

function Client:cas(path, expect, data)
	return write(self, {}, function(client, opts, ret, e)
		return C.blx_cas(client, text(path), expect, #expect, data, #data, opts, ret, e)
	end)
end

function Client:cas_revision(path, revision, data)
	return write(self, {}, function(client, opts, ret, e)
		return C.blx_cas_revision(client, text(path), revision, data, #data, opts, ret, e)
	end)
end

for name, flags in pairs({ delete = 0, delete_tree = api.BLX_DELETE_TREE }) do
	Client[name] = function(self, path)
		return write(self, { flags = flags }, function(client, opts, ret, e)
			return C.blx_delete(client, text(path), opts, ret, e)
		end)
	end
end

-- Transactions. The library remembers an error while building, and the commit returns it. -----------

local free_txn = deferred(function(txn)
	local made = txn.handle
	txn.handle = nil
	C.blx_txn_free(made)
end)

function blixard.txn()
	local made = assert(call("blx_txn *", function(ret)
		return C.blx_txn_create(ret)
	end))
	-- ffi.gc() would leave the pointer in a transaction that another finalizer has kept.
	local txn = { handle = made, finalizer = newproxy(true) }
	getmetatable(txn.finalizer).__gc = function()
		free_txn(txn)
	end
	return setmetatable(txn, Txn)
end

for _, name in ipairs({ "if_absent", "if_exists", "delete", "delete_tree", "get" }) do
	Txn[name] = function(self, path)
		C["blx_txn_" .. name](handle(self), text(path))
		return self
	end
end

for _, name in ipairs({ "if_value", "put" }) do
	Txn[name] = function(self, path, data)
		C["blx_txn_" .. name](handle(self), text(path), data, #data)
		return self
	end
end

function Txn:if_revision(path, revision)
	C.blx_txn_if_revision(handle(self), text(path), revision)
	return self
end

function Txn:if_held(lock)
	assert(getmetatable(lock) == Lock, "blixard: if_held() needs a lock")
	C.blx_txn_if_held(handle(self), handle(lock))
	return self
end

function Txn:otherwise()
	C.blx_txn_else(handle(self))
	return self
end

function Client:commit(txn)
	local result, err = call("blx_txn_result *", function(ret, e)
		return C.blx_txn_commit(handle(self), handle(txn), options_of(self, "blx_write_opts"), ret, e)
	end)
	if not result then
		return nil, err
	end
	local op = struct("blx_txn_op_result")
	local copy = {
		succeeded = C.blx_txn_result_succeeded(result) ~= 0,
		revision = C.blx_txn_result_revision(result),
	}
	for i = 1, tonumber(C.blx_txn_result_count(result)) do
		assert(C.blx_txn_result_at(result, i - 1, op) == 0)
		copy[i] = { existed = op.existed == 1, data = bytes(op.value, op.value_len) }
	end
	C.blx_txn_result_free(result)
	return copy
end

-- Watches ----------------------------------------------------------------------------------------

function Client:watch(pattern, from_revision)
	local opts = options_of(self, "blx_watch_opts", { from_revision = from_revision })
	return open_child(self, Watch, "watch", function(ret, e)
		return C.blx_watch_open(handle(self), text(pattern), opts, ret, e)
	end)
end

function Watch:next(timeout_ms)
	local event = struct("blx_event")
	local ok, err = call(nil, function(_, e)
		return C.blx_watch_next(handle(self), milliseconds(timeout_ms or math.huge), event, e)
	end)
	if not ok then
		return nil, err
	elseif event.kind == api.BLX_EVENT_COMPACTED then
		return failure(api.BLX_ECOMPACTED, struct("blx_error", { revision = event.revision }))
	end
	local is_put = event.kind == api.BLX_EVENT_PUT
	return {
		kind = is_put and "put" or "delete",
		path = ffi.string(event.path),
		data = is_put and (bytes(event.value, event.value_len) or "") or nil,
		revision = event.revision,
	}
end

Watch.close = deferred(close_child)

-- Leases and locks -------------------------------------------------------------------------------

function Client:grant(ttl_ms)
	return call("uint64_t", function(ret, e)
		local timeout_ms = milliseconds(self.timeout_ms)
		return C.blx_lease_grant(handle(self), milliseconds(ttl_ms), nil, timeout_ms, ret, e)
	end)
end

for _, name in ipairs({ "renew", "revoke" }) do
	Client[name] = function(self, lease)
		return call(nil, function(_, e)
			return C["blx_lease_" .. name](handle(self), lease, milliseconds(self.timeout_ms), e)
		end)
	end
end

function Client:lock(name, ttl_ms)
	local opts = options_of(self, "blx_lease_opts", { ttl_ms = milliseconds(ttl_ms) })
	return open_child(self, Lock, "lock", function(ret, e)
		return C.blx_lock_acquire(handle(self), text(name), opts, ret, e)
	end)
end

function Lock:fence()
	return C.blx_lock_fence(handle(self))
end

function Lock:left_ms()
	return self.handle and C.blx_lock_left_ms(self.handle) or 0
end

Lock.close = deferred(close_child)

for _, methods in ipairs({ Client, Txn, Watch, Lock }) do
	for name, method in pairs(methods) do
		if name ~= "__index" and name ~= "close" then
			methods[name] = guarded(method)
		end
	end
end

return blixard
