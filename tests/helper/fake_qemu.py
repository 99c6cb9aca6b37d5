# SPDX-License-Identifier: Apache-2.0
"""A QEMU that has only its monitor. A test sets its state, and a migration ends when the test says.

It is a thread of the test. A child process listens in its place, so that "quit" has a process to end.
"""
import json
import os
import socket
import subprocess
import threading


class Refused(Exception):
    pass


class FakeQemu:
    def __init__(self, path, status):
        self.status, self.migration = status, {}
        self.objects, self.jobs, self.nodes = {}, {}, set()
        self.has_nbd = self.is_deaf = self.is_disk_locked = self.is_disk_full = False
        self.commands = []
        self.before = lambda command: None
        self.server = socket.socket(socket.AF_UNIX)
        path.unlink(missing_ok=True)
        self.server.bind(str(path))
        self.process = subprocess.Popen(["cat"], stdin=subprocess.PIPE, preexec_fn=self.server.listen)
        self.thread = threading.Thread(target=self.serve)
        self.thread.start()

    def end(self):
        self.process.kill()
        self.server.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.end()
        self.thread.join()
        self.process.communicate()
        self.server.close()

    def has_ended(self):
        return self.process.poll() is not None

    def serve(self):
        while True:
            try:
                client = self.server.accept()[0]
            except OSError:
                return
            try:
                with client, client.makefile() as lines:
                    client.sendall(b'{"return": {}, "id": "of a dead helper"}\r\n{"QMP": {}}\r\n')
                    for line in lines:
                        answer = json.dumps(self.answer(json.loads(line))).encode()
                        client.sendall(b'{"event": "NOISE"}\r\n' + answer + b"\r\n")
            except OSError:
                pass

    def answer(self, line):
        self.before(line["execute"])
        self.commands.append(line["execute"])
        command = getattr(self, "do_" + line["execute"].replace("-", "_"), lambda _: None)
        try:
            result = command(line["arguments"])
            return {"id": line["id"], "return": {} if result is None else result}
        except (Refused, KeyError) as refusal:
            return {"id": line["id"], "error": {"desc": repr(refusal)}}

    def complete(self, status):
        self.status, self.migration = status, {"status": "completed"}

    def do_query_status(self, _):
        return {"status": self.status}

    def do_query_migrate(self, _):
        return self.migration

    def do_query_block(self, _):
        return [{"inserted": {"file": "/nix/store/x-disk", "ro": True}}, {},
                {"io-status": "nospace" if self.status == "io-error" else "ok",
                 "inserted": {"file": "var.img", "ro": False, "drv": "raw", "node-name": "#1"}}]

    def do_object_add(self, args):
        if self.objects.setdefault(args["id"], args) is not args:
            raise Refused("exists")

    def do_object_del(self, args):
        del self.objects[args["id"]]

    def do_qom_get(self, args):
        return self.objects[os.path.basename(args["path"])][args["property"]]

    def do_qom_set(self, args):
        self.objects[os.path.basename(args["path"])][args["property"]] = args["value"]

    def do_quit(self, _):
        self.end()

    def do_system_powerdown(self, _):
        if not self.is_deaf:
            self.end()

    def do_cont(self, _):
        if self.has_nbd or self.jobs or self.is_disk_locked:
            raise Refused("a disk has a second writer")
        self.status = "io-error" if self.is_disk_full else "running"

    def do_nbd_server_start(self, _):
        if self.has_nbd:
            raise Refused("runs")
        self.has_nbd = True

    def do_nbd_server_stop(self, _):
        self.has_nbd = False

    def do_migrate_incoming(self, args):
        if self.migration:
            raise Refused("listens")
        self.uri = args["uri"]
        self.migration = {"socket-address": [{"port": "4444"}]}

    def do_migrate(self, _):
        if self.migration.get("status") in ("active", "pre-switchover"):
            raise Refused("migrates")
        self.migration = {"status": "active", "ram": {"total": 100, "remaining": 60}}

    def do_migrate_continue(self, _):
        self.complete("postmigrate")

    def do_migrate_cancel(self, _):
        self.status, self.migration = "running", {"status": "cancelled"}

    def do_blockdev_add(self, args):
        if args["node-name"] in self.nodes:
            raise Refused("exists")
        self.nodes.add(args["node-name"])

    def do_blockdev_del(self, args):
        if args["node-name"] in self.jobs:
            raise Refused("in use")
        self.nodes.remove(args["node-name"])

    def do_query_named_block_nodes(self, _):
        return [{"node-name": name} for name in ["#1", *self.nodes]]

    def do_blockdev_mirror(self, args):
        self.jobs[args["job-id"]] = {"id": args["job-id"], "status": "ready"}

    def do_query_jobs(self, _):
        return list(self.jobs.values())

    def do_block_job_cancel(self, args):
        self.jobs[args["device"]].update(status="concluded")

    def do_job_cancel(self, args):
        self.jobs[args["id"]].update(status="concluded", error="canceled")

    def do_job_dismiss(self, args):
        del self.jobs[args["id"]]
