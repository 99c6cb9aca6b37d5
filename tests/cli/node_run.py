#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What "blixard node run" tells systemd, and how it ends: a member that is a cluster by itself,
and this program in systemd's place. Argument: the command."""

import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

BLIXARD = sys.argv[1]
# Far above what is needed: it only ends a test that would hang.
PATIENCE_S = 60


def free_port():
    program = os.path.join(os.path.dirname(__file__), "../support/port.py")
    return int(subprocess.check_output([program]))


class Member:
    """A running member, and the socket that it tells its state to."""

    def __init__(self, directory, abstract=False, watchdog_us=None, arguments=()):
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.settimeout(PATIENCE_S)
        name = "@blx-%d-%d" % (os.getpid(), id(self)) if abstract else directory + "/notify"
        if not abstract and os.path.exists(name):
            os.unlink(name)
        self.socket.bind("\0" + name[1:] if abstract else name)
        env = {k: v for k, v in os.environ.items() if not k.startswith("BLIXARD_")}
        env["NOTIFY_SOCKET"] = name
        env.pop("JOURNAL_STREAM", None)
        if watchdog_us:
            env["WATCHDOG_USEC"] = str(watchdog_us)
        self.log = open(directory + "/log", "w+")
        self.process = subprocess.Popen(
            [BLIXARD, "node", "run", "--data-dir", directory + "/data", "--socket",
             directory + "/sock", *arguments], env=env, stderr=self.log)

    def told(self):
        return self.socket.recv(4096).decode()

    def told_until(self, want):
        """Returns all messages up to the first one that contains the line."""
        seen = []
        while True:
            seen.append(self.told())
            if want in seen[-1].split("\n"):
                return seen

    def end(self):
        code = self.process.wait(PATIENCE_S)
        self.socket.close()
        self.log.seek(0)
        return code, self.log.read()

    def end_well(self):
        """Returns the log of a member that has ended without an error."""
        code, log = self.end()
        assert code == 0, (code, log)
        return log


def found(directory):
    subprocess.run([BLIXARD, "cluster", "init", "--data-dir", directory + "/data", "--name", "n1",
                    "--member", "n1=127.0.0.1:%d" % free_port()], check=True,
                   stdout=subprocess.DEVNULL)


def ready_then_stopping(directory):
    """reports that it recovers and is ready with its role, and stops on SIGTERM"""
    found(directory)
    member = Member(directory)
    before = member.told_until("READY=1")
    assert before[0].startswith("STATUS=recovering\nEXTEND_TIMEOUT_USEC="), before
    while not member.told().startswith("STATUS=leader of term "):
        pass
    member.process.send_signal(signal.SIGTERM)
    member.told_until("STOPPING=1")
    log = member.end_well()
    assert "member n1 ready" in log, log


def low_priority_snapshots(directory):
    """the thread that writes snapshots has a lower priority"""
    found(directory)
    member = Member(directory)
    member.told_until("READY=1")
    tasks = "/proc/%d/task" % member.process.pid
    lower = min(os.nice(0) + 5, 19)
    deadline = time.monotonic() + PATIENCE_S
    while lower not in [os.getpriority(os.PRIO_PROCESS, int(task)) for task in os.listdir(tasks)]:
        assert time.monotonic() < deadline, "all threads have the same priority"
        time.sleep(0.01)  # between two polls
    member.process.send_signal(signal.SIGTERM)
    member.end_well()


def abstract_name_and_interrupt(directory):
    """an abstract name serves as well, and SIGINT stops, too"""
    found(directory)
    member = Member(directory, abstract=True)
    member.told_until("READY=1")
    member.process.send_signal(signal.SIGINT)
    member.told_until("STOPPING=1")
    member.end_well()


def watchdog(directory):
    """the watchdog is fed again and again, and not before the loop runs"""
    found(directory)
    member = Member(directory, watchdog_us=300000)
    assert "WATCHDOG=1" not in member.told()
    for _ in range(5):
        member.told_until("WATCHDOG=1")
    member.process.send_signal(signal.SIGTERM)
    member.end_well()


def no_watchdog(directory):
    """a watchdog that nobody asked for is not fed"""
    found(directory)
    member = Member(directory)
    seen = member.told_until("READY=1")
    member.process.send_signal(signal.SIGTERM)
    seen += member.told_until("STOPPING=1")
    assert not any("WATCHDOG=1" in message for message in seen), seen
    member.end_well()


def not_ready(directory):
    """a member of three that is alone asks for time and never says that it is ready"""
    subprocess.run([BLIXARD, "cluster", "init", "--insecure-transport", "--bundle", directory] +
                   ["n%d=127.0.0.1:%d" % (i, free_port()) for i in (1, 2, 3)], check=True,
                   stdout=subprocess.DEVNULL)
    subprocess.run([BLIXARD, "cluster", "init", "--data-dir", directory + "/data", "--from",
                    directory + "/n1.bundle"], check=True, stdout=subprocess.DEVNULL)
    member = Member(directory)
    seen = [member.told()]
    while sum("EXTEND_TIMEOUT_USEC=" in message for message in seen) < 3:
        seen.append(member.told())
    member.process.send_signal(signal.SIGTERM)
    seen += member.told_until("STOPPING=1")
    assert not any("READY=1" in message for message in seen), seen
    member.end_well()


def log_lines(directory):
    """the log has a time and a level on each line, and keeps to the level asked for"""
    found(directory)
    member = Member(directory, arguments=["--log-level", "error"])
    member.told_until("READY=1")
    member.process.send_signal(signal.SIGTERM)
    code, log = member.end()
    assert code == 0 and log == "", (code, log)
    member = Member(directory)
    member.told_until("READY=1")
    member.process.send_signal(signal.SIGTERM)
    _, log = member.end()
    for line in log.splitlines():
        assert line[4] == "-" and line[23] == "Z" and line.split()[1] in ("info", "warn"), line


def told_status(member, text):
    while not (text in (message := member.told()) and "EXTEND_TIMEOUT_USEC=" in message):
        assert "READY=1" not in message, message


def late_disk(directory):
    """a member waits for a data directory that is not there yet, and says so once"""
    os.mkdir(directory + "/disk")
    found(directory + "/disk")
    member = Member(directory)
    told_status(member, "STATUS=waiting for its data")
    told_status(member, "STATUS=waiting for its data")
    os.rename(directory + "/disk/data", directory + "/data")
    member.told_until("READY=1")
    member.process.send_signal(signal.SIGTERM)
    assert member.end_well().count("waiting for its data") == 1


def foreign_address(directory):
    """an address that the host lacks is awaited under systemd, and a typo elsewhere"""
    found(directory)
    for option in ("--listen", "--dns"):
        member = Member(directory, arguments=[option, "192.0.2.1:7400"])
        told_status(member, "STATUS=waiting for its address: this host does not have 192.0.2.1")
        member.process.send_signal(signal.SIGTERM)
        assert "stopping" in member.end_well()
    env = {k: v for k, v in os.environ.items() if k != "NOTIFY_SOCKET"}
    command = [BLIXARD, "node", "run", "--data-dir", directory + "/data", "--socket", "none"]
    typed = subprocess.run(command + ["--listen", "192.0.2.1:7400"], env=env, timeout=PATIENCE_S,
                           stderr=subprocess.PIPE, text=True)
    assert typed.returncode == 1 and "does not have that address" in typed.stderr, typed

    subprocess.run([BLIXARD, "cluster", "set-addresses", "--data-dir", directory + "/data",
                    "n1=192.0.2.1:7400"], check=True, stdout=subprocess.DEVNULL)
    terminal = os.openpty()
    assert subprocess.run(command, env=env, stderr=terminal[1], timeout=PATIENCE_S).returncode == 1
    with subprocess.Popen(command, env=env, stderr=subprocess.PIPE, text=True) as piped:
        line = piped.stderr.readline()
        piped.terminate()
        assert "waiting for its address" in line and piped.wait(PATIENCE_S) == 0, line


def missing_program(directory):
    """the unit pauses only after a start in which the member could not pause by itself"""
    with open(os.path.join(os.path.dirname(__file__), "../../data/blixard.service")) as unit:
        line, = (line for line in unit if line.startswith("ExecStopPost="))
    command = line.split("=", 1)[1].lstrip("-+").replace("$$", "$")
    os.symlink(shutil.which("echo"), directory + "/sleep")
    for status, pause in {"203": "2", "127": "2", "217": "2", "0": "", "1": "", "2": "", "KILL": ""}.items():
        said = subprocess.check_output(command, shell=True, text=True,
                                       env={"PATH": directory, "EXIT_STATUS": status})
        assert said.strip() == pause, (status, said)


def main():
    failed = 0
    for test in (ready_then_stopping, abstract_name_and_interrupt, watchdog, no_watchdog,
                 not_ready, log_lines, late_disk, foreign_address, missing_program,
                 low_priority_snapshots):
        directory = tempfile.mkdtemp(prefix="blx-")
        try:
            test(directory)
            print("ok:", test.__doc__)
        except Exception as error:  # a test that ends by any error has failed
            failed += 1
            print("FAILED:", test.__doc__, "\n ", repr(error))
        finally:
            shutil.rmtree(directory)
    return failed > 0


sys.exit(main())
