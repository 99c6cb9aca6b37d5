#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# One table of situations is put to everything that says whether a service serves, and all must
# give the same verdict with the same cause. Then the same for members with an outdated replica.
BLX_LIVE_DIR=/tmp # /var of the hosts is another
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/live/hosts.sh
. "$(dirname "$0")/hosts.sh"
PATH=$(cd "$(dirname "$0")/../.." && pwd)/build-tools/usr/bin:$PATH
hash dig || cannot "there is no dig: run scripts/deps ci"

(umask 077 && openssl rand -hex 16 >"$dir/token")
cat >"$dir/serve.py" <<-'END'
	import pathlib, socket, sys
	server = socket.create_server(("", int(sys.argv[1])))
	while True:
	    with server.accept()[0] as client:
	        try:
	            client.recv(4096)
	            status = pathlib.Path(__file__).with_name("status").read_text().strip()
	            client.sendall(f"HTTP/1.0 {status} No\r\n\r\n".encode())
	        except OSError:
	            pass
END
mkdir -p "$dir/small" "$dir/h2"
mount -t tmpfs -o size=80m tmpfs "$dir/small" # lib.sh unmounts it
ln -s ../small "$dir/h2/state"
# No node fails, so that each situation lasts.
first_times=(host.lease=4s health.degraded_after=2s health.failed_after=1h)
hosts_up_with 4000 --election-timeout-ms 500 --dns 127.0.0.1:8600 --http 127.0.0.1:8500 --http-tokens "$dir/token"

asked=1 # the member that is asked
b() { host_on "$asked" --timeout 60s "$@"; }
quick() { host_on "$asked" --timeout 2s "$@"; }
in_net() { ip netns exec "$net$asked" "$@"; }
get() { in_net curl -q --noproxy '*' -gsS -m 30 -H "Authorization: Bearer $(cat "$dir/token")" "http://127.0.0.1:8500$1"; }
ask() { in_net dig -r +tries=1 +time=3 -p 8600 @127.0.0.1 "$1.service.blixard" "${@:2}"; }
leads() { b cluster status -o json | jq -e '.leader == "n1"'; }
make_leader() { leads || { b cluster transfer n1 && leads; }; }

# Reads every view once. The questions below then look into these files.
read_views() {
	quick svc ls -o json >"$dir/ls"
	quick svc ls >"$dir/table"
	quick svc endpoints -o json >"$dir/endpoints"
	quick doctor -o json >"$dir/doctor" || true
	quick metrics >"$dir/metrics"
	get "/page/list?kind=services" >"$dir/rows"
	get "/page/list?kind=services&attention=1" >"$dir/problems"
	get /page/board >"$dir/board"
	get /api/services >"$dir/api"
	get /api/targets >"$dir/targets"
	quick svc render "$dir/all.tmpl" "$dir/all.conf" >/dev/null
}

# Prints what each view says: "VIEW VERDICT CAUSE", or "VIEW yes" and "VIEW no".
verdicts_of() { # NAME
	local pair='"\(.verdict) \(.cause)"'
	echo "status $(quick svc status "$1" -o json | jq -r "$pair")"
	echo "show $(get "/page/show?kind=services&name=$1" | jq -r "$pair")"
	echo "ls $(jq -r ".[\"$1\"] | $pair" "$dir/ls")"
	echo "api $(jq -r ".[\"$1\"] | \"\(.verdict) \(.cause // \"\")\"" "$dir/api")"
	echo "rows $(jq -r ".rows[] | select(.name == \"$1\") | $pair" "$dir/rows")"
}
says() { if "${@:2}" >/dev/null 2>&1; then echo "$1 yes"; else echo "$1 no"; fi; }
has_address() { [ -n "$(ask "$1" +short)" ]; }
offers_of() { # NAME
	says endpoints jq -e "any(.endpoints[]; .instance == \"$1\")" "$dir/endpoints"
	says targets jq -e "any(.labels.__meta_blixard_instance == \"$1\")" "$dir/targets"
	says render grep -qx "$1" "$dir/all.conf"
	says dns has_address "$1"
}
is_unwell() { ! quick svc status "$1"; }
complaints_of() { # NAME CAUSE LABEL
	says exit-code is_unwell "$1"
	says table grep -q "^$1 .*$2" "$dir/table"
	says problems jq -e "any(.rows[]; .name == \"$1\")" "$dir/problems"
	says top jq -e "any(.. | arrays; .[1].text? == \"$1\" and (.[5].text? // \"\" | test(\"$2\")))" "$dir/board"
	says doctor jq -e "any(.findings[]; (.text | test(\" $1 .*$2\")) and (.remedy | contains(\" $1\") and (contains(\"NAME\") | not)))" "$dir/doctor"
	says metrics grep -qE "^blixard_service_is_unserved\{name=\"$1\",cause=\"($3)\"\} 1" "$dir/metrics"
}

# A row has: the name, the verdict, whether discovery offers it, its label in the metrics, and a
# part of its cause. Prints what differs.
differences() { # TABLE
	local name verdict is_offered label cause complains said
	read_views 2>/dev/null || echo "a view cannot be read"
	while read -r name verdict is_offered label cause; do
		complains=yes
		[[ $verdict != Ready && $verdict != Idle ]] || complains=no
		said=$(verdicts_of "$name" 2>/dev/null)
		[ "$(cut -d' ' -f2- <<<"$said" | sort -u | wc -l)" = 1 ] || echo "$name: $said"
		{
			grep -v "^[a-z]* $verdict .*$cause" <<<"$said" || true
			offers_of "$name" | grep -v " $is_offered$" || true
			[ $complains = yes ] || cause=not.ready
			complaints_of "$name" "$cause" "$label" | grep -v " $complains$" || true
		} | sed "s/^/$name: /"
	done <<<"$1"
}
is_agreed() { differences "$1" >"$dir/differences" && [ ! -s "$dir/differences" ]; }
has_verdicts() { # TABLE
	local name verdict rest
	quick svc ls -o json >"$dir/ls"
	while read -r name verdict rest; do
		jq -e ".[\"$name\"].verdict == \"$verdict\"" "$dir/ls" || return
	done <<<"$1"
}
all_agree() {
	soon 60 has_verdicts "$1" || fail "$(b svc ls)"
	soon 40 is_agreed "$1" || fail "$(cat "$dir/differences")"
	echo "ok: all views agree on $(cut -d' ' -f1 <<<"$1" | xargs)"
}

port=9000
define() { # NAME NODE OPTION...: a service that answers at its port
	port=$((port + 1))
	printf '{{range %s}}\n{{instance}}\n{{end}}\n' "$1" >>"$dir/all.tmpl"
	b svc define "$1" --on "$2" --ports tcp=$port "${@:3}" -- /usr/bin/python3 -SI "$dir/serve.py" $port >/dev/null 2>&1
}
until_true 30 make_leader
define good n1
define stopped n1
echo 503 >"$dir/status"
define sick n1 --check http=/,every=1s,fall=1,ready_only=true
define slow n1 --check tcp=tcp,every=5s,rise=100,fall=100,ready_only=true
define huge n1 --memory 1024GiB
define exclusive n3
define stays n3 --without-quorum stay
define shared n3 --shared
define late n1 --after exclusive
for name in good sick slow huge exclusive stays shared; do b svc start $name >/dev/null; done
b deploy define app --copies each-node --ports tcp=8080 --healthy-for 0s --wait -- \
	/usr/bin/python3 -SI "$dir/serve.py" 8080 >/dev/null 2>&1

echo "-- all nodes are healthy"
all_agree "good Ready yes .*
stopped Idle no .* it is stopped
sick Down no not_ready its check fails.*503
slow Pending no unchecked has not passed its check yet
huge Down no blocked No suitable nodes"
echo 502 >"$dir/status"
all_agree "sick Down no not_ready its check fails.*502"
expect_soon 6 "has not passed its check yet" host_on 1 svc start slow --wait --timeout 1s
until_true 30 has_verdicts "exclusive Ready
stays Ready
shared Ready"
prints svc-status b svc status good -o json
host_on 3 svc render "$dir/all.tmpl" "$dir/n3.conf" >/dev/null

echo "-- n3 is cut off, and its lease expires"
net_cut 3
all_agree "exclusive Down no lease_expired the host lease of n3 has expired
stays Unconfirmed yes node_unconfirmed its node n3 is Degraded
shared Unconfirmed yes node_unconfirmed its node n3 is Degraded"
expect_soon 6 "its node n3 is Degraded" host_on 1 svc start shared --wait --timeout 1s
expect_soon 6 "waits for exclusive, which is not ready" host_on 1 svc start late --wait --timeout 1s
expect 1 Degraded b deploy status app
grep -qE '^verdict +Degraded' <<<"$(b status app)" || fail "the status says Ready beside Degraded"
prints ls b ls -o json
jq -e '[.items[] | select(.name | test("^(app|exclusive|good|stays)")) | "\(.name) \(.state) \(.ready)/\(.wanted)"] ==
	["exclusive Down 0/1", "good Ready 1/1", "stays Unconfirmed 0/1", "app Degraded 2/3"]' <<<"$printed"
expect 1 "its node n3 is Degraded" b status "$(b deploy status app -o json | jq -r '.copies[] | select(.node == "n3").name')"
expect 1 "2 of 3 copies are ready" b deploy status app
expect_soon 6 "its node n3 is Degraded" host_on 1 deploy wait app --timeout 1s
expect 0 "blixard_deployment_copies_missing 1" b metrics
[ "$(ask app +short | sort | xargs)" = "10.79.0.1 10.79.0.2" ] || fail "$(ask app)"

echo "-- n3 says that it is outdated, and answers DNS only for what needs no quorum"
asked=3
until_true 30 has_verdicts "good Unconfirmed
shared Unconfirmed
exclusive Down"
expect 3 "the replica of this member is outdated" b svc status good
prints svc-endpoints b svc endpoints -o json
jq -e '.stale and all(.endpoints[]; .instance != "exclusive") and any(.endpoints[]; .instance == "good")' <<<"$printed"
prints deploy-ls b deploy ls -o json
jq -e '.deployments[0] | .stale and .verdict == "Unconfirmed"' <<<"$printed"
expect 0 '"__meta_blixard_outdated":"true"' get /api/targets
expect 0 "replica is outdated" b svc render "$dir/all.tmpl" "$dir/all.conf"
expect 0 "blixard_replica_is_outdated 1" b metrics
diagnosed "the replica of n3 has been outdated" b
for name in shared stays; do expect 0 10.79.0.3 ask $name +short; done
expect 0 "Stale Answer" ask shared
for name in good exclusive stopped unknown; do expect_soon 0 SERVFAIL ask $name; done

echo "-- after a restart without a leader, n3 changes no file and answers no DNS"
cp "$dir/n3.conf" "$dir/before.conf"
host_in 3 systemctl restart --no-block blixard.service
expect_soon 0 "outdated since its start" sh -c '"$@" doctor || true' sh "$BLIXARD" --socket "$dir/h3/sock"
"$BLIXARD" --socket "$dir/h3/sock" svc render "$dir/all.tmpl" "$dir/n3.conf" --watch >"$dir/render.log" 2>&1 &
render=$!
pids+=("$render")
expect 3 "has not caught up" b svc render "$dir/all.tmpl" "$dir/n3.conf"
expect 0 SERVFAIL ask shared
expect 0 "has not caught up" get /api/targets
cmp "$dir/before.conf" "$dir/n3.conf"
asked=1
b svc stop good --wait >/dev/null 2>&1
net_mend 3
lacks_good() { ! grep -qx good "$dir/n3.conf"; }
until_true 60 lacks_good
kill "$render"
until_true 60 b deploy status app

echo "-- a member with a full disk answers no DNS while the others go on"
until_true 30 make_leader
is_full() { host_on 2 metrics | grep -x "blixard_disk_is_full 1"; }
# Writes use up the space that the log has reserved. The member may free some, so take that too.
lags_when_full() {
	cat /dev/zero >>"$dir/small/fill" 2>/dev/null || true
	head -c 900000 /dev/zero | tr '\0' x | asked=1 b kv put /pad
	asked=1 b kv put /pad x
	is_full && asked=2 ask shared | grep SERVFAIL
}
until_true 120 lags_when_full
asked=2
expect_soon 0 SERVFAIL ask shared
expect 0 "lags behind the leader" get /api/targets
expect 3 "lags behind the leader" quick svc status shared
expect 0 "blixard_replica_is_outdated 1" b metrics
rm "$dir/small/fill"
until_true 60 has_address shared
