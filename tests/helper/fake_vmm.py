#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""fake_vmm.py HYPERVISOR SOCKET: behaves as cloud-hypervisor 53.0 or Firecracker 1.16.1 did with a Linux guest, in
tests/machines. It prints what its guest does. The guest misses the first button, as one that still boots.

                       cloud-hypervisor           Firecracker
    its button         shuts the guest down       the same
    SIGUSR1: poweroff  ends                       runs on, with a halted vCPU
    SIGUSR2: panic     reboots, in a new thread   ends
    SIGTERM            ends at once               the same
"""
import http.server
import os
import signal
import socketserver
import sys
import threading
import time

IS_FIRECRACKER = sys.argv[1] == "firecracker"
BUTTON = (("/actions", b'{"action_type":"SendCtrlAltDel"}') if IS_FIRECRACKER else ("/api/v1/vm.power-button", b""))


class Vcpu(threading.Thread):
    def __init__(self):
        super().__init__(daemon=True)
        self.presses, self.is_halted, self.is_reset = 0, False, False
        self.start()

    def run(self):
        with open("/proc/thread-self/comm", "w") as name:
            name.write("fc_vcpu 0" if IS_FIRECRACKER else "vcpu0")
        print("guest: boots", flush=True)
        while self.presses < 2 and not self.is_reset:
            if self.is_halted:
                threading.Event().wait()
            time.sleep(0.05)  # its timer
        if not self.is_reset:
            time.sleep(1)  # its shutdown
            print("guest: has shut down", flush=True)
            os._exit(0)


class Api(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_PUT(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        is_button = (self.path, body.replace(b" ", b"")) == BUTTON
        vcpu.presses += is_button
        self.send_response_only(204 if is_button else 400)
        self.end_headers()


def power_off(*_):
    if not IS_FIRECRACKER:
        os._exit(0)
    vcpu.is_halted = True


def panic(*_):
    global vcpu
    if IS_FIRECRACKER:
        os._exit(0)
    vcpu.is_reset = True
    vcpu.join()
    vcpu = Vcpu()


signal.signal(signal.SIGUSR1, power_off)
signal.signal(signal.SIGUSR2, panic)
server = socketserver.ThreadingUnixStreamServer(sys.argv[2], Api)  # fails if the socket exists
vcpu = Vcpu()
server.serve_forever()
