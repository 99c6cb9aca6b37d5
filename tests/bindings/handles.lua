-- SPDX-License-Identifier: Apache-2.0
-- handles.lua DIR...: what the conformance script does not reach.
package.path = table.concat(arg, "/?.lua;") .. "/?.lua"
local blixard = require("blixard")
local address = os.getenv("BLIXARD_ADDRESS")
local client = assert(blixard.open(address))

-- A path is not cut at a NUL.
assert(client:put("/lua/a", "one"))
assert(not pcall(client.delete_tree, client, "/lua\0b"))
assert(client:get("/lua/a").data == "one")

-- A client opens while no member listens, and its calls give the reason.
local early = assert(blixard.open(address .. ".none", { no_wait = true }))
early.timeout_ms = 500
assert(select(2, early:get("/lua/a")).code == "BLX_ECONNECT")
early:close()

-- The collector closes a client, and its watches and locks first.
local function abandon()
	local other = assert(blixard.open(address, { root = "/lua" }))
	assert(other:get("/a").data == "one")
	assert(other:watch("/**"))
	assert(assert(blixard.open(address)):lock("lua", 60000):left_ms() > 0)
end
abandon()
collectgarbage()
local lock, watch = assert(client:lock("lua")), assert(client:watch("/lua/**"))
assert(select(2, watch:next(0)).code == "BLX_ETIMEOUT")

-- Closed handles refuse calls.
client:close()
client:close()
assert(lock:left_ms() == 0)
assert(not pcall(watch.next, watch, 0))
assert(not pcall(client.get, client, "/lua/a"))
watch:close()
lock:close()

-- A finalizer of the program may run at any allocation, and so within a call. A hook stands for it
-- here, and closes the client at each line of these calls in turn. Hooks need the interpreter.
jit.off()
local function closed_at(line)
	local other, lines = assert(blixard.open(address)), 0
	debug.sethook(function()
		lines = lines + 1
		if lines == line then
			other:close()
		end
	end, "l")
	local ok, cause = pcall(function()
		local revision = assert(other:get("/lua/a")).revision
		assert(assert(assert(other:watch("/lua/a", revision)):next(60000)).data == "one")
	end)
	debug.sethook()
	assert(ok or tostring(cause):find("the handle is closed"), cause)
	assert(lines < line or not pcall(other.get, other, "/lua/a"))
	other:close()
	return lines >= line
end
local line = 1
while closed_at(line) do
	line = line + 1
end
assert(line > 50)

-- A finalizer may also keep a transaction that the collector has ended in the same cycle.
local kept
do
	local keeper, txn = newproxy(true), blixard.txn()
	getmetatable(keeper).__gc = function()
		kept = txn
	end
end
collectgarbage()
collectgarbage()
assert(select(2, pcall(kept.put, kept, "/lua/a", "two")):find("the handle is closed"))

-- A host ends a script by an error from a hook, once or until the script is over. The error comes at
-- each line in turn. The lock must then pass on with its client, by a close or by the collector.
local next_holder = assert(blixard.open(address))
next_holder.timeout_ms = "30s"
local function failed_at(at, lasts)
	local lines, holder = 0, nil
	local script = coroutine.create(function()
		holder = assert(blixard.open(address))
		debug.sethook(function()
			lines = lines + 1
			if lines == at or (lasts and lines > at and coroutine.running()) then
				error("interrupted")
			end
		end, "l")
		assert(holder:lock("failed", "1h")):close()
		holder:close()
		debug.sethook()
	end)
	local ok, cause = coroutine.resume(script)
	debug.sethook()
	assert(ok or cause:find("interrupted"), cause)
	if lasts then
		script, holder = nil, nil
		collectgarbage()
	else
		holder:close()
	end
	assert(next_holder:lock("failed")):close()
	return not ok
end
line = 1
while failed_at(line, false) and failed_at(line, true) do
	line = line + 1
end
assert(line > 50)
