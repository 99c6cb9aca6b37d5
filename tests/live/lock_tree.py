#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""lock_tree.py DIR PID_OF_C: the cases of lock_tree.sh, side by side.

All processes of a command share a file lock. The next holder of the cluster's lock tries to take
that file lock at once, which succeeds only if none of them is left.
"""
import concurrent.futures
import os
import select
import signal
import subprocess
import sys
import time

DIR = sys.argv[1]
BLIXARD = os.environ["BLIXARD"]
WAIT_S = 60
TTL = "4s"

# Children, one that ignores SIGTERM, and such a daemon in a session of its own.
CHILDREN = """sleep 100 & (trap '' TERM; sleep 100 & touch "$0.deaf"; wait) &
until [ -e "$0.deaf" ]; do sleep 0.05; done; """
DAEMON = """(trap '' TERM; setsid sleep 100 &); """
POLITE = """trap 'touch "$0.term"; exit 9' TERM; """
READY = """echo $PPID >"$0.tmp"; mv "$0.tmp" "$0.ready"; """


def until(condition):
    end = time.monotonic() + WAIT_S
    while not condition():
        assert time.monotonic() < end, "waited in vain"
        time.sleep(0.05)  # between two polls


class Holder:
    """A running "lock" or "elect", in a session without a terminal unless it gets one."""

    def __init__(self, name, script, member="a", verb="lock", ttl=TTL, terminal=None):
        self.file = f"{DIR}/{name}"
        self.words = [verb, name] + (["value"] if verb == "elect" else [])
        argv = [BLIXARD, "--socket", f"{DIR}/{member}.sock", *self.words, "--ttl", ttl, "--",
                "sh", "-c", 'exec 9>"$0"; flock 9; ' + script, self.file]
        if terminal is None:
            self.process = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE,
                                            start_new_session=True)
        else:
            self.process = subprocess.Popen(["setsid", "--ctty", *argv], stdin=terminal,
                                            stdout=terminal, stderr=terminal)
        until(lambda: os.path.exists(self.file + ".ready"))
        with open(self.file + ".ready", encoding="ascii") as file:
            self.supervisor = int(file.read())

    def check_handover(self):
        argv = [BLIXARD, "--socket", f"{DIR}/b.sock", *self.words, "--wait", f"{WAIT_S}s", "--",
                "flock", "--nonblock", "--conflict-exit-code", "99", self.file, "true"]
        code = subprocess.run(argv, check=False).returncode
        assert code != 99, "a process of the earlier holder still runs"
        assert code == 0, f"the next holder ended with {code}"

    def check_exit(self, code, text=""):
        said = self.process.communicate(timeout=WAIT_S)[1] or b""
        assert self.process.returncode == code, f"exit {self.process.returncode}: {said}"
        assert text.encode() in said, said


def a_command_exits_and_leaves_processes():
    holder = Holder("exits", CHILDREN + DAEMON + READY + "exit 3")
    holder.check_handover()
    holder.check_exit(3)


def the_holder_is_killed():
    holder = Holder("killed", CHILDREN + DAEMON + POLITE + READY + "wait")
    holder.process.kill()
    holder.check_handover()
    holder.check_exit(-signal.SIGKILL)
    assert os.path.exists(holder.file + ".term"), "the command got no SIGTERM"


def the_group_of_the_elected_is_killed():
    holder = Holder("elected", CHILDREN + DAEMON + READY + "wait", verb="elect")
    os.killpg(holder.process.pid, signal.SIGKILL)
    holder.check_handover()
    holder.check_exit(-signal.SIGKILL)


def the_holder_is_paused():
    holder = Holder("paused", CHILDREN + DAEMON + READY + "wait")
    holder.process.send_signal(signal.SIGSTOP)
    try:
        holder.check_handover()
    finally:
        holder.process.send_signal(signal.SIGCONT)
    holder.check_exit(1, "the lease was lost")


def the_member_of_the_holder_is_killed():
    holder = Holder("cut", CHILDREN + DAEMON + READY + "wait", member="c")
    os.kill(int(sys.argv[2]), signal.SIGKILL)
    holder.check_handover()
    holder.check_exit(1, "the lease was lost")


def the_supervisor_is_killed():
    holder = Holder("orphans", CHILDREN + DAEMON + READY + "wait")
    os.kill(holder.supervisor, signal.SIGKILL)
    holder.check_handover()
    holder.check_exit(1, "supervisor was killed")


def holder_and_supervisor_are_killed(terminal=None):
    holder = Holder(f"both{terminal}", "trap '' HUP; " + CHILDREN + READY + "wait", terminal=terminal)
    until(lambda: os.getsid(holder.supervisor) == holder.supervisor)
    holder.process.send_signal(signal.SIGSTOP)
    os.kill(holder.supervisor, signal.SIGKILL)
    holder.process.kill()
    holder.check_handover()
    holder.check_exit(-signal.SIGKILL)


def both_are_killed_on_a_terminal():
    holder_and_supervisor_are_killed(os.openpty()[1])


def a_command_reads_its_terminal_and_gets_ctrl_c():
    keyboard, terminal = os.openpty()
    holder = Holder("typed", CHILDREN + DAEMON + READY + 'read -r line </dev/tty; echo "got $line"; wait',
                    terminal=terminal)
    os.write(keyboard, b"input\n")
    shown = b""
    while b"got input" not in shown:
        assert select.select([keyboard], [], [], WAIT_S)[0], shown
        shown += os.read(keyboard, 256)
    os.write(keyboard, b"\x03")
    holder.check_handover()
    holder.check_exit(128 + signal.SIGINT)


def the_terminal_hangs_up():
    keyboard, terminal = os.openpty()
    holder = Holder("hangup", "trap '' HUP; " + CHILDREN + DAEMON + READY + "wait", terminal=terminal)
    os.close(keyboard)
    holder.check_handover()
    holder.check_exit(-signal.SIGHUP)


def a_command_outlives_the_time_to_live():
    holder = Holder("long", READY + "sleep 6; exit 5")
    holder.check_exit(5)


def a_missing_command_is_reported():
    result = subprocess.run([BLIXARD, "--socket", f"{DIR}/a.sock", "lock", "none", "--", "/no/such"],
                            capture_output=True, check=False)
    assert result.returncode == 1 and b"run /no/such: No such file" in result.stderr, result
    assert b"disk error" not in result.stderr, result


CASES = [a_command_exits_and_leaves_processes, the_holder_is_killed, the_group_of_the_elected_is_killed,
         the_holder_is_paused, the_member_of_the_holder_is_killed, the_supervisor_is_killed,
         holder_and_supervisor_are_killed, both_are_killed_on_a_terminal,
         a_command_reads_its_terminal_and_gets_ctrl_c, the_terminal_hangs_up,
         a_command_outlives_the_time_to_live, a_missing_command_is_reported]

# A shell starts background jobs with SIGINT ignored, and nohup with SIGHUP; commands inherit that.
signal.signal(signal.SIGINT, signal.default_int_handler)
signal.signal(signal.SIGHUP, signal.SIG_DFL)
with concurrent.futures.ThreadPoolExecutor(len(CASES)) as pool:
    failures = [future.exception() for future in [pool.submit(case) for case in CASES]]
for case, failure in zip(CASES, failures, strict=True):
    print("ok:" if failure is None else f"FAILED: {failure!r}:", case.__name__)
sys.exit(any(failures))
