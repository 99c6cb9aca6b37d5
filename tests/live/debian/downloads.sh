#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A host that does not trust its cluster downloads from a private server, gives one zip archive two
# forms, replaces the variables of a check and a reload_test, and takes the program of a team.
# shellcheck source-path=SCRIPTDIR
BLX_LIVE_DIR=/tmp # short, for sockets
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/fresh.sh"

on() { host_in 1 bash -c "cd /srv/shared; $*"; }
job() { # NAME PROGRAM FILE
	echo "jobs: {$1: {program: $2, command: [/usr/bin/test, -e, $3], suspended: true}}" >site.yaml
	on 'blixard node allow site.yaml && blixard apply site.yaml' >/dev/null
}
runs() { on "blixard --timeout 60s job run $1 --wait" >/dev/null; }
says() { { on "$2" || true; } 2>&1 | grep -q -- "$1"; }

trap hosts_down EXIT
net_up 4 || cannot "no namespaces"
touch "$dir/units.list"
fresh_disk 1
fresh_boot 1
until_true 90 host_has_booted 1
host_install 1
on 'blixard --timeout 60s setup && blixard config set host.lease 30s' >/dev/null
cd "$dir/shared" || exit

# The token is in a header or in the query. A redirect to another host must not take it along.
cat >server.py <<-'END'
	import gzip, http.server, time
	class Server(http.server.SimpleHTTPRequestHandler):
	    def do_GET(self):
	        has_header = self.headers["Authorization"] == "Bearer hunter+2"
	        if self.path.startswith("/slow"):
	            self.send_response(200)
	            self.end_headers()
	            while self.wfile.write(bytes(1000)):
	                time.sleep(1)
	        elif self.path.startswith("/encoded"):
	            body = open(self.path[1:], "rb").read()
	            body = body if self.path.endswith(".tgz") else gzip.compress(body)
	            self.send_response(200)
	            self.send_header("Content-Encoding", "gzip")
	            self.send_header("Content-Length", len(body))
	            self.end_headers()
	            self.wfile.write(body)
	        elif self.path == "/moved.zip" and has_header:
	            self.send_response(302)
	            self.send_header("Location", "http://10.79.0.40:8000/moved.zip?token=hunter%2B2")
	            self.end_headers()
	        elif has_header != self.path.endswith("?token=hunter%2B2"):
	            super().do_GET()
	        else:
	            self.send_error(401)
	http.server.ThreadingHTTPServer(("", 8000), Server).serve_forever()
END
ip -n "${net}4" address add 10.79.0.40/32 dev lo
ip netns exec "${net}4" /usr/bin/python3 server.py &>/dev/null &
pids+=($!)
for name in app.jar query.zip moved.zip; do
	python3 -c 'import sys, zipfile; zipfile.ZipFile(sys.argv[1], "w").writestr("run", sys.argv[1])' $name
done
url() { echo "{url: 'http://10.79.0.4:8000/$1', sha256: $(sha256sum <"${1%\?*}" | cut -c1-64), secret: git}"; }

on 'echo wrong | blixard secret put git' >/dev/null
job jar "$(url app.jar)" app.jar
until_true 60 says "status 401" 'blixard status'
on 'echo hunter+2 | blixard secret put git' >/dev/null
until_true 60 runs jar
cp app.jar app.zip
job zip app.zip run
until_true 60 runs zip
runs jar || fail "the entries have displaced the file"
# shellcheck disable=SC2016 # for the host
job query "$(url 'query.zip?token=${BLIXARD_TOKEN}')" run
until_true 60 runs query
job moved "$(url moved.zip)" run
until_true 60 runs moved

# Two servers that never finish hold nothing up. An encoding may or may not be part of the file.
for name in slow1 slow2; do
	echo $name >$name
	job $name "$(url $name)" $name
	on "blixard job run $name" >/dev/null
done
printf '#!/bin/sh\n#%9000s\n' '' >encoded
tar -czf encoded.tgz encoded
for name in encoded encoded.tgz; do
	job "${name/./-}" "$(url $name)" encoded
	until_true 60 runs "${name/./-}"
done
# shellcheck disable=SC2016 # for the host's shell
on 'for job in slow1 slow2; do blixard job stop $job --wait && blixard job rm $job; done' >/dev/null

# The stream of events has no end.
! says hunter 'blixard dump; timeout 2 blixard events --from 1; blixard status -o json; journalctl' || fail "the token shows"

mkdir -m 755 app
mkdir -m 1777 out
# shellcheck disable=SC2016 # for the program
printf '#!/bin/sh\necho "$2 $(cat "$BLIXARD_FILES/conf")" >/srv/shared/out/$1\n' >app/note
# shellcheck disable=SC2016 # likewise
printf '#!/usr/bin/perl\n$SIG{HUP} = sub {};\nselect undef, undef, undef, undef while 1;\n' >app/run
chmod 755 app/*
cat >site.yaml <<-'END'
	files: {conf: {content: one}}
	services:
	  app:
	    wanted: running
	    program: app
	    command: [./run]
	    ports: {http: auto}
	    files: {conf: /:files/conf}
	    reload: true
	    check: {command: [./note, check, "${BLIXARD_FILES}"]}
	    reload_test: [./note, test, "${BLIXARD_PORT_HTTP}"]
END
on 'blixard node allow site.yaml && blixard --timeout 90s apply site.yaml --wait' >/dev/null
on 'blixard kv put /:files/conf two' >/dev/null
until_true 60 grep -qsx '2[0-9]* two' out/test
until_true 60 grep -qsx '/run/blixard-agentd/files/app.service two' out/check

# A team may read the nodes, but not their reports.
echo 'services: {a-app: {wanted: running, program: app, command: [./run]}}' >site.yaml
chmod 644 site.yaml
# shellcheck disable=SC2016 # for the host's shell
on 'blixard node allow site.yaml && useradd -u 1500 -G blixard team && blixard config set acl.enabled 1 &&
	for d in services deployments jobs placement; do
		blixard acl set a-$d uid:1500 "/:$d/a-*" read,list,write,watch,svc || exit
	done && blixard acl set a-nodes uid:1500 "/:nodes/*" read,list' >/dev/null
on 'runuser -u team -- blixard apply site.yaml -o json' | jq -e '.programs[0].lacking == []' >/dev/null ||
	fail "apply says that a host lacks the program of a team"
! says "would send" 'runuser -u team -- blixard apply site.yaml --dry-run' || fail "a team would send it again"
echo "OK: the host gets each program in the form that its definitions need"
