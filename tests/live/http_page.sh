#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# http_page.sh [SERVICES]: the routes of the web page and their guards, without a browser. It prints
# how long the lists take with that many services, a multiple of 100.
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"

count=${1:-200}
umask 077
viewer=$(openssl rand -hex 16) inspector=$(openssl rand -hex 16) operator=$(openssl rand -hex 16)
printf '%s\n' "$viewer" "$inspector inspect" "$operator operate # a comment" >"$dir/tokens"
found a
http=127.0.0.1:$(port)
member a --http "$http" --http-tokens "$dir/tokens"
settled a

ask() { # TOKEN ROUTE ARGUMENT...
	curl -q --noproxy '*' -gsS -m 60 -H "Authorization: Bearer $1" "${@:3}" "http://$http/page/$2"
}
answers() { # STATUS TEXT TOKEN ROUTE ARGUMENT...
	local out
	out=$(ask "${@:3}" -w '%{http_code}')
	[[ $out == *"$2"*"$1" ]] || fail "${*:4}: no \"$2\" with $1 in: $out"
}
gives() { # TOKEN ROUTE FILTER JSON
	local out
	out=$(ask "$1" "$2")
	[ "$(jq -c "$3" <<<"$out")" = "$4" ] || fail "$2: $3 is not $4 in: ${out:0:2000}"
}
acts() { answers "$1" "$2" "$3" "act?$4" -X POST "${@:5}"; } # STATUS TEXT TOKEN QUERY ARGUMENT...
holds() { # PATH FILTER
	on a kv get "$1" | jq -e "$2" >/dev/null || fail "not $2 in: $(on a kv get "$1")"
}

on a svc define web --cpu 2000m --group front -- /bin/serve 'a "b"' >/dev/null
on a svc define db >/dev/null
on a vm define guest >/dev/null
on a deploy define app --copies 0 -- /bin/v1 >/dev/null
on a deploy define app --copies 0 -- /bin/v2 >/dev/null
on a kv put /:nodes/small '{"cpu":1000,"memory":1024,"labels":{"disk":"nvme"}}' >/dev/null
on a kv put /:nodes/large '{"cpu":4000,"memory":1024}' >/dev/null
start='kind=services&name=web&action=start'

echo "-- a token without a role gets neither keys, logs nor actions"
for route in session samples board list show shards placement usage events logs keys; do
	answers 401 "not valid" "${viewer%?}" "$route"
done
acts 401 "not valid" "${operator%?}" "$start"
gives "$viewer" session '[.member, .is_stale, .may_inspect, .may_operate]' '["a",false,false,false]'
answers 403 '"inspect"' "$viewer" 'keys?path=/'
answers 403 '"inspect"' "$viewer" 'logs?kind=services&name=web'
acts 403 '"operate"' "$viewer" "$start"
acts 403 '"operate"' "$inspector" "$start"

echo "-- no other site can act, nor a name that DNS has led here"
for method in GET PUT OPTIONS; do answers 405 POST "$operator" "act?$start" -X $method; done
answers 405 "only be read" "$operator" list -X POST
[[ $(ask "$operator" act -i -X OPTIONS -H 'Origin: http://other.test') != *Access-Control* ]] ||
	fail "a preflight succeeds"
for header in 'Sec-Fetch-Site: '{cross,same}-site 'Origin: '{http://other.test,http://127.0.0.1:1,null}; do
	acts 403 "another site" "$operator" "$start" -H "$header"
done
for host in other.test {localhost,127.0.0.1}.other.test:80; do
	acts 403 localhost "$operator" "$start" -H "Host: $host" -H "Origin: http://$host"
	answers 403 localhost "$operator" 'keys?path=/' -H "Host: $host"
done
acts 400 "without NUL" "$operator" 'kind=services&name=web%00x&action=start'
acts 400 "occur once" "$operator" "$start&name=db"
holds /:services/web '.wanted == "Stopped"'

echo "-- actions"
acts 200 "" "$operator" "$start" -H "Origin: http://$http"
holds /:services/web '.wanted == "Running"'
gives "$viewer" 'list?kind=services&attention=1' '[.rows[].name]' '["web"]'
acts 200 "" "$operator" 'kind=services&name=web&action=stop' -H 'Host: [::1]:7480' \
	-H 'Sec-Fetch-Site: same-origin'
holds /:services/web '.wanted == "Stopped"'
acts 200 "" "$operator" 'kind=vms&name=guest&action=start' -H 'Host: localhost:7480'
holds /:vms/guest '.started_by | length > 0'
acts 200 "" "$operator" 'kind=nodes&name=small&action=drain'
holds /:nodes/small .draining
acts 200 "" "$operator" 'kind=nodes&name=small&action=undrain'
holds /:nodes/small '.draining | not'
acts 400 "choose a version" "$operator" 'kind=deployments&name=app&action=rollback'
acts 200 "" "$operator" 'kind=deployments&name=app&action=rollback&version=1'
gives "$viewer" 'show?kind=deployments&name=app' '[.version, .definition.command]' '[3,["/bin/v1"]]'
acts 200 "" "$operator" 'kind=deployments&name=app&action=stop'
gives "$viewer" 'list?kind=deployments' '.rows[] | [.name, .rollout, .copies]' '["app","Stopped",0]'
for copies in '' -1 2x; do
	acts 400 "number of copies" "$operator" "kind=deployments&name=app&action=scale&copies=$copies"
done
acts 400 copies "$operator" 'kind=deployments&name=app&action=scale&copies=2000000000'
acts 403 '"operate"' "$inspector" 'kind=deployments&name=app&action=scale&copies=2'
acts 200 "" "$operator" 'kind=deployments&name=app&action=scale&copies=2'
gives "$viewer" 'show?kind=deployments&name=app' '[.version, .definition.copies]' '[3,2]'
acts 400 "choose a node" "$operator" 'kind=services&name=web&action=migrate'
acts 400 "unknown action" "$operator" 'kind=nodes&name=small&action=stop'
acts 400 "name is missing" "$operator" 'kind=services&action=stop'
acts 404 "not found" "$operator" 'kind=services&name=none&action=stop'
acts 200 "" "$operator" 'kind=vms&name=guest&action=stop'
acts 409 "" "$operator" 'kind=vms&name=guest&action=restart'

echo "-- details"
gives "$viewer" 'show?kind=services&name=web' .cpu 2000
gives "$viewer" 'placement?kind=services&name=web' '[.[] | [.node, any(.reasons[]; test("cpu"; "i"))]]' \
	'[["large",false],["small",true]]'
gives "$viewer" shards '[.groups[].leader]' '["a"]'
gives "$viewer" samples '.[-1] | .resident_memory_bytes > 0 and .log_sync_duration_seconds_count > 0' true
answers 404 "" "$viewer" 'show?kind=vms&name=web'
answers 400 "unknown kind" "$viewer" 'show?kind=tokens&name=web'
answers 400 "from 0 to 1000" "$inspector" 'logs?kind=services&name=web&lines=1001'
answers 404 "" "$inspector" 'logs?kind=services&name=web'

echo "-- the applications leave out what the cluster derives, and have their releases"
echo '{services: {shipped: {wanted: stopped}}, jobs: {once: {suspended: true}}}' | on a apply - --label abc >/dev/null
gives "$viewer" 'list?kind=services&search=once' .matched 1
gives "$viewer" 'list?kind=services&search=once&defined=1' .matched 0
gives "$viewer" 'list?kind=services&search=shipped&defined=1' .matched 1
gives "$viewer" releases '[.entries.shipped.release, .releases[0].label]' '[1,"abc"]'
on a job rm once >/dev/null
on a svc rm shipped >/dev/null

echo "-- events have no earlier definition, and a member without the function has no usage"
on a svc set db --env PASSWORD=old >/dev/null
on a svc set db --env PASSWORD=new >/dev/null
gives "$viewer" 'events?kind=services&name=web' '[.[0].created, (.[1:][].values.wanted // empty)]' \
	'[true,"Running","Stopped"]'
gives "$viewer" 'events?kind=services&name=db' '.[-1] | [.name, .values, .others]' '["db",{},["env"]]'
gives "$viewer" 'events?kind=deployments&name=we' . '[]'
answers 400 "not a valid name" "$viewer" 'events?kind=services&name=*'
answers 400 "kind must be" "$viewer" 'events?kind=nodes&name=small'
gives "$viewer" 'usage?kind=services&name=web' '[.node, .cpu_ns, .memory_bytes]' '["",-1,-1]'
answers 404 "" "$viewer" 'usage?kind=services&name=none'
answers 400 "kind must be" "$viewer" 'usage?kind=jobs&name=web'
on a kv put /:nodes/a '{}' >/dev/null
answers 409 "a does not report usage" "$viewer" 'usage?kind=nodes&name=a'
on a kv rm /:nodes/a

echo "-- keys, but no key material"
on a kv put /app/text 'h<é>' >/dev/null
printf 'a\377' | on a kv put /app/bytes - >/dev/null
for i in $(seq 100 200); do echo "put /many/$i x"; done | on a kv txn - >/dev/null
invite a guest >/dev/null
gives "$inspector" 'keys?path=/app' '[.value, .children[].name]' '[null,"bytes","text"]'
gives "$inspector" 'keys?path=/app/text' .value.text '"h<é>"'
gives "$inspector" 'keys?path=/app/bytes' .value.hex '"61 ff "'
gives "$inspector" 'keys?path=/many' '[.more, .children[-1].name]' '[true,"199"]'
gives "$inspector" 'keys?path=/many&after=199' '[.more, .children[].name]' '[false,"200"]'
gives "$inspector" 'keys?path=/:services/db' '.value.text | fromjson.wanted' '"Stopped"'
gives "$inspector" 'keys?path=/:tokens/guest' '.value | keys' '["bytes","revision","version"]'
key=$(on a kv get /:tokens/guest | jq -er .key)
for path in /%253Atokens /%253atokens /:token%2573 //:tokens :tokens /:vms/../:tokens; do
	[[ $(ask "$operator" "keys?path=$path/guest") != *"$key"* ]] || fail "$path shows a key"
done

echo "-- search and paging"
until_true 20 on a vm rm guest
is_gone() { ! on a kv get /:services/guest; }
until_true 20 is_gone
for ((batch = 0; batch < count / 100; batch++)); do
	for ((i = batch * 100; i < batch * 100 + 100; i++)); do
		printf "put /:services/s%05d '{%s,%s}'\n" $i '"wanted":"Stopped","state":"Stopped"' \
			"\"command\":[\"/opt/app/serve\",\"--id=$i\"],\"group\":\"g$((i % 100))\""
	done | on a --timeout 60s kv txn - >/dev/null
done
finds() { gives "$viewer" "list?kind=$1" '[.matched, .rows[].name]' "$2"; }
gives "$viewer" 'list?kind=services' '[.total, .matched, (.rows | length)]' "[$((count + 2)),$((count + 2)),50]"
finds 'services&offset=2&limit=2' "[$((count + 2)),\"s00001\",\"s00002\"]"
finds "services&offset=$((count + 1))" "[$((count + 2)),\"web\"]"
finds 'services&search=S0019&offset=9' '[10,"s00199"]'
finds 'services&search=group:g1&limit=2' "[$((count / 100)),\"s00001\",\"s00101\"]"
finds 'services&search=FRONT+%22b%22' '[1,"web"]'
finds 'services&search=wanted' '[0]'
finds 'nodes&search=nvme' '[1,"small"]'
finds 'deployments&search=other' '[0]'
answers 400 "from 0 to 1000" "$viewer" 'list?kind=services&limit=-1'
answers 400 "at most 8 words" "$viewer" 'list?kind=services&search=a+b+c+d+e+f+g+h+i'
gives "$viewer" board '.panels[] | select(.title == "Services") | .rows | length' 20
for route in 'list?kind=services'{,'&search=s0019','&search=stopped','&attention=1'} \
	'show?kind=services&name=web' board; do
	echo "$count services, median of 5: $route: $(for i in 1 2 3 4 5; do
		ask "$viewer" "$route" -f -o /dev/null -w '%{time_total} s, %{size_download} bytes\n'
	done | sort -n | sed -n 3p)"
done

echo "-- jobs"
on a job define backup --calendar '2199-01-01' -- /bin/backup >/dev/null
gives "$viewer" 'list?kind=services&search=backup' '[.rows[].job_state]' '["Idle"]'
gives "$viewer" board '[.panels[].rows[] | select(.[1].text == "backup")[2].text]' '["Job"]'
acts 200 "" "$operator" 'kind=jobs&name=backup&action=suspend'
gives "$viewer" 'list?kind=jobs&search=2199' '.rows[] | [.name, .suspended, .state]' '["backup",true,null]'
acts 200 "" "$operator" 'kind=jobs&name=backup&action=resume'
acts 200 "" "$operator" 'kind=jobs&name=backup&action=run'
gives "$viewer" 'show?kind=jobs&name=backup' '[.suspended, .runs[].cause]' '[false,"Operator"]'
acts 200 "" "$operator" 'kind=jobs&name=backup&action=stop'
is_stopped() { [[ $(ask "$viewer" 'list?kind=jobs&search=state:stopped') == *backup* ]]; }
until_true 20 is_stopped
on a kv put /:jobs/sum '{"runs": [{"number": 1, "state": "Lost", "detail": "why"}, {"number": 2, "state": "Stopped"}]}'
gives "$viewer" 'list?kind=jobs&search=sum' '.rows[] | [.attention, .state, .detail]' '[true,"Stopped","run 1 is Lost: why"]'
on a kv rm /:jobs/sum

echo "-- the access rules of a token's client apply"
on a config set acl.enabled 1 >/dev/null
"$BLIXARD" client enroll --token "$(invite a eve client)" --credentials "$dir/eve.cred" \
	--timeout 30s >/dev/null
eve=$(openssl rand -hex 16)
echo "$eve $dir/eve.cred operate" >"$dir/tokens"
on a acl set web client:eve /:services/web read,list,write >/dev/null
on a acl set text client:eve /app/text read,list >/dev/null
acts 401 "not valid" "$operator" "$start"
gives "$eve" 'list?kind=services' '[.total, .rows[].name]' '[1,"web"]'
gives "$eve" 'keys?path=/app' '[.children[].name]' '["text"]'
gives "$eve" 'keys?path=/app/bytes' '.value | keys' '["error"]'
answers 403 client:eve "$eve" 'show?kind=services&name=db'
answers 403 client:eve "$eve" 'usage?kind=services&name=db'
answers 403 client:eve "$eve" 'usage?kind=nodes&name=small'
answers 200 cpu_ns "$eve" 'usage?kind=services&name=web'
answers 403 client:eve "$eve" 'events?kind=services&name=web'
gives "$eve" 'placement?kind=services&name=web' . '[]'
gives "$eve" 'list?kind=deployments' .total 0
acts 403 client:eve "$eve" 'kind=deployments&name=app&action=scale&copies=1'
answers 403 /:metrics "$eve" samples
acts 403 client:eve "$eve" 'kind=services&name=db&action=start'
acts 403 client:eve "$eve" 'kind=nodes&name=small&action=drain'
acts 200 "" "$eve" "$start"
holds /:services/web '.wanted == "Running"'
holds /:services/db '.wanted == "Stopped"'
expect 0 client:eve on a why web
stop a
