-- SPDX-License-Identifier: Apache-2.0
-- interpreter.lua DIR...: performs the steps of README.md with the Lua modules in these directories.
package.path = table.concat(arg, "/?.lua;") .. "/?.lua"
local blixard = require("blixard")
local client, txn, watch
local locks = {}

local function data(word)
	return (word:sub(2):gsub("..", function(pair) return string.char(tonumber(pair, 16)) end))
end

local function word(value)
	if type(value) == "cdata" then
		return (tostring(value):gsub("ULL", ""))
	end
	return value and "x" .. value:gsub(".", function(c) return ("%02x"):format(c:byte()) end) or "-"
end

local function number(digits)
	return loadstring("return " .. digits .. "ULL")()
end

-- A failure ends the step.
local function must(result, err)
	return result or error(err)
end

local function one(...)
	return { word(must(...)) }
end

local steps = {
	open = function(address) client = must(blixard.open(address)) end,
	close = function() client:close() end,
	timeout = function(ms) client.timeout_ms = tonumber(ms) end,
	put = function(path, value) return one(client:put(path, data(value))) end,
	put_leased = function(path, value, id) return one(client:put(path, data(value), number(id))) end,
	put_if_absent = function(path, value) return one(client:put_if_absent(path, data(value))) end,
	cas = function(path, old, new) return one(client:cas(path, data(old), data(new))) end,
	cas_revision = function(path, at, new) return one(client:cas_revision(path, number(at), data(new))) end,
	delete = function(path) return one(client:delete(path)) end,
	delete_tree = function(path) return one(client:delete_tree(path)) end,
	txn = function() txn = blixard.txn() end,
	txn_if_absent = function(path) txn:if_absent(path) end,
	txn_if_value = function(path, value) txn:if_value(path, data(value)) end,
	txn_if_revision = function(path, revision) txn:if_revision(path, number(revision)) end,
	txn_if_held = function(lock) txn:if_held(locks[lock]) end,
	txn_put = function(path, value) txn:put(path, data(value)) end,
	txn_delete = function(path) txn:delete(path) end,
	txn_get = function(path) txn:get(path) end,
	txn_else = function() txn:otherwise() end,
	watch = function(pattern, from) watch = must(client:watch(pattern, number(from))) end,
	unwatch = function() watch:close() end,
	lease_grant = function(ttl_ms) return one(client:grant(tonumber(ttl_ms))) end,
	lease_renew = function(id) must(client:renew(number(id))) end,
	lease_revoke = function(id) must(client:revoke(number(id))) end,
	unlock = function(lock) locks[lock]:close() end,
}

function steps.get(path)
	local value = must(client:get(path))
	return { word(value.data), word(value.revision), word(value.version) }
end

function steps.list(path)
	local words = {}
	for i, entry in ipairs(must(client:list(path))) do
		words[i] = entry.name .. " " .. word(entry.data)
	end
	return words
end

function steps.commit()
	local result = must(client:commit(txn))
	local words = { result.succeeded and "then" or "else", word(result.revision) }
	for i, op in ipairs(result) do
		words[i + 2] = word(op.data)
	end
	return words
end

function steps.next()
	local event = must(watch:next(5000))
	return { event.kind, event.path, word(event.data), word(event.revision) }
end

function steps.lock(lock, name)
	locks[lock] = must(client:lock(name))
	return one(locks[lock]:fence())
end

for line in io.lines() do
	local words = {}
	for each in line:gmatch("%S+") do
		words[#words + 1] = each
	end
	local ok, result = pcall(steps[words[1]], unpack(words, 2))
	if ok then
		io.write("ok ", table.concat(result or {}, " "), "\n")
	else
		assert(type(result) == "table", result)
		io.write("error ", result.code, " ", result.outcome, " ", word(result.revision), "\n")
	end
	io.flush()
	collectgarbage() -- finds a handle that is freed while it is in use
end
