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
