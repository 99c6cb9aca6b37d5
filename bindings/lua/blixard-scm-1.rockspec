-- SPDX-License-Identifier: Apache-2.0
-- For "luarocks make" in this directory. The declarations come from the headers of this tree.
package = "blixard"
version = "scm-1"
source = { url = "file://." }
description = {
	summary = "A client of libblixard for LuaJIT: a replicated store with transactions, watches and locks",
	license = "Apache-2.0",
}
dependencies = { "lua == 5.1" }
build = {
	type = "command",
	build_command = "python3 -B ../api/api_json.py ../.. api.json && python3 -B generate.py api.json blixard_api.lua",
	install = { lua = { blixard = "blixard.lua", blixard_api = "blixard_api.lua" } },
}
