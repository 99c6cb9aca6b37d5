#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The command of a check takes the right svc, for services, jobs, deployments and VMs, and so does a
# file in use. With sharded services the leader decides that, because their group does not know the rules.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"

found a
member a
settled a
b() { on a --timeout 30s "$@"; }
op() { "$BLIXARD" --credentials "$dir/op" --timeout 30s "$@"; }
probe=(--check 'command=[/opt/tool, /run/credentials/web.service/pw]')

b config set acl.enabled 1
b acl set read client:op '/**' read,list,watch
b acl set services client:op '/:services/*' read,list,watch,write
b acl set vms client:op '/:vms/*' read,list,watch,vm
for name in config nodes jobs deployments; do b acl set "$name" client:op "/:$name/**" read,list,watch; done
invite a op client | "$BLIXARD" client enroll --credentials "$dir/op" --token - --timeout 30s

check_rights() { # SUFFIX
	local web=web$1 guest=guest$1
	b svc define "$web" --secret pw=db -- /opt/serve
	b job define "job$1" --calendar yearly -- /opt/run
	b deploy define "app$1" --copies 0 -- /opt/serve
	b vm define "$guest"
	expect 0 "" op svc set "$web" --memory 64M --ports db=5432 --check tcp=db
	expect 7 "/:services/$web: client:op has no right to \"svc\"" op svc set "$web" "${probe[@]}"
	expect 7 'no right to "svc"' op svc set "job$1" "${probe[@]}"
	expect 7 'no right to "svc"' op deploy set "app$1" "${probe[@]}"
	expect 0 "" op vm define "$guest" --priority 1
	expect 7 "/:services/$guest: client:op has no right to \"svc\"" op vm define "$guest" "${probe[@]}"

	b acl set "svc$1" client:op "/:services/*$1" svc
	expect 0 "" op vm define "$guest" "${probe[@]}"
	expect 7 'no right to "svc"' op svc set "$web" "${probe[@]}"
	b acl set secret client:op /:secrets/db svc
	expect 0 "" op svc set "$web" "${probe[@]}"
	b acl rm secret
}

txn_with() { printf 'put /app/x 1\nput %s id\n' "$1" | op kv txn; } # PATH
check_files() { # SUFFIX
	local file=/:files/init$1 report code=0
	op kv put "$file" unused
	b svc define "sources$1-x" --file "init=$file" -- /opt/serve
	expect 7 "$file is an input of /:services/sources$1-x" op kv put "$file" id
	expect 7 "is an input of" txn_with "$file"
	expect 7 "is an input of" op kv rm -r /:files
	report=$(b doctor -o json) || code=$?
	[[ $report == *"the access rule files does not let client:op change $file"* ]] || fail "$report"
	[ "$code" = "$(jq 'if all(.findings[]; .check == "access-rule") then 0 else 1 end' <<<"$report")" ] ||
		fail "the doctor has exited with $code: $report"
	[[ $(b status) != *"the access rule"* ]] || fail "the status examines the rules"
	b acl set "sources$1" client:op "/:services/sources$1-x" svc
	op kv put "$file" id
	! is_diagnosed "the access rule" b || fail "the doctor still names the rule"
}
b acl set files client:op '/:files/**' write
b acl set app client:op '/app/**' write
check_files -1
check_rights -1
b shard add svc /:services --groups 1 --wait
b shard add app /app --groups 1 --wait
check_rights -2
check_files -2
