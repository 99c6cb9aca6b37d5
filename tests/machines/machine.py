# SPDX-License-Identifier: Apache-2.0
"""A QEMU guest, its links and its faults. The caller has a network namespace of its own."""
import json
import os
import shlex
import shutil
import socket
import subprocess
import time
from pathlib import Path

# The links of each guest. Guest N has 10.0.LINK.N on ethLINK, and the observer has 10.0.LINK.254.
LINKS = CLUSTER, REPLICATION, OBSERVER = range(3)
AGENT_PORT = 7000
PATIENCE = int(os.environ.get("BLX_PATIENCE", "300"))  # seconds for anything that must happen, on a loaded machine too
# Some virtual machines have a /dev/kvm without the CPU's support, on which a guest never boots.
HAS_KVM = os.access("/dev/kvm", os.W_OK) and {"vmx", "svm"} & set(Path("/proc/cpuinfo").read_text().split())
ACCELERATOR = "kvm" if HAS_KVM else "tcg"
# The emulation has AMD's virtualization, so a guest can load kvm_amd. Firecracker needs XSAVE.
# The last four flags speed up TLS.
CPU = "host" if HAS_KVM else "qemu64,+svm,+npt,+xsave,+xsaveopt,+rdrand,+aes,+pclmulqdq,+ssse3,+sse4.1"
# With random addresses, QEMU would translate a program again for each process.
CHEAP_KERNEL = ("no_timer_check mitigations=off cryptomgr.notests norandmaps init_on_alloc=0 audit=0 nowatchdog "
                "initcall_blacklist=ftrace_check_for_weak_functions,trace_eval_init,tracer_init_tracefs")


class Failure(Exception):
    pass


def check(condition, message):
    if not condition:
        raise Failure(message)


def wait_for(what, look, seconds=PATIENCE, interval=0.1):
    """Returns the first true result of look()."""
    deadline = time.monotonic() + seconds
    while not (result := look()):
        check(time.monotonic() < deadline, f"waited {seconds} s in vain for {what}")
        time.sleep(interval)  # paces a poll that has a deadline
    return result


def ip(*commands):
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def make_switches():
    check(not subprocess.check_output(["ip", "route"]), "this network namespace is in use; run scripts/test-machines")
    for link in LINKS:
        ip(f"link add switch{link} address 02:00:00:00:0{link}:fe up type bridge",
           f"address add 10.0.{link}.254/24 dev switch{link}")


def cut_power(*machines):
    """Kills their QEMUs at once. That loses the page caches, and the caches of the disks: QEMU records
    a newly written block of a qcow2 file only when the guest flushes the disk."""
    running = [machine for machine in machines if machine.qemu]
    for machine in running:
        machine.qemu.kill()
    for machine in running:
        machine.qemu.wait()
        machine.monitor.close()
        machine.qemu = None


class Machine:
    def __init__(self, number, cache, folder):
        self.number = number
        self.name = f"n{number}"
        self.address = f"10.0.{OBSERVER}.{number}"
        self.system = cache / "system"
        self.disks = [folder / f"{self.name}-{disk}.qcow2" for disk in ("vda", "vdb")]
        self.console = None  # a file in the logs of the present step
        self.image = cache / "image" / "root.img"
        self.qemu = self.monitor = self.boot_id = None
        self.events = []  # of QEMU, as far as they have been read
        for link in LINKS:
            ip(f"tuntap add {self.tap(link)} mode tap", f"link set {self.tap(link)} master switch{link} up",
               f"neighbour add 10.0.{link}.{number} lladdr {self.mac(link)} dev switch{link}")

    def __str__(self):
        return self.name

    def tap(self, link):
        return f"{self.name}-eth{link}"

    def mac(self, link):
        return f"02:00:00:00:0{link}:0{self.number}"

    def make_disks(self):
        create = ["qemu-img", "create", "-q", "-f", "qcow2", "-o", "cluster_size=4096"]
        subprocess.run([*create, "-F", "raw", "-b", self.image, self.disks[0]], check=True)
        subprocess.run([*create, self.disks[1], "256M"], check=True)

    def qemu_command(self, monitor):
        words = (f"console=ttyS0 quiet net.ifnames=0 {CHEAP_KERNEL} "
                 f"number={self.number} systemd.hostname={self.name} systemd.machine_id={self.number:032x}")
        command = ["qemu-system-x86_64", "-nodefaults", "-display", "none", "-accel", ACCELERATOR, "-cpu", CPU,
                   "-m", "768", "-kernel", self.system / "kernel", "-initrd", self.system / "initrd", "-append", words,
                   "-chardev", f"file,id=console,append=on,path={self.console}", "-serial", "chardev:console",
                   "-chardev", f"socket,id=monitor,fd={monitor}", "-mon", "monitor,mode=control",
                   "-device", "i6300esb", "-device", "virtio-rng-pci"]
        for disk in self.disks:
            # "unsafe" only omits the syncs of this machine, which keeps its power.
            command += ["-drive", f"file={disk},format=qcow2,if=virtio,cache=unsafe,discard=unmap"]
        for link in LINKS:
            command += ["-netdev", f"tap,id=eth{link},ifname={self.tap(link)},script=no,downscript=no",
                        "-device", f"virtio-net-pci,netdev=eth{link},mac={self.mac(link)},romfile="]
        return command

    def power_on(self, *options):
        ours, theirs = socket.socketpair()
        with ours, theirs, open(self.console, "a") as log:
            # The scheduler may share the CPUs by session. In one session, busy guests would starve each other's leases.
            self.qemu = subprocess.Popen([*self.qemu_command(theirs.fileno()), *options], pass_fds=[theirs.fileno()],
                                         stdin=subprocess.DEVNULL, stderr=log, start_new_session=True)
            ours.settimeout(PATIENCE)
            self.monitor = ours.makefile("rw")
        check(self.monitor.readline(), f"QEMU does not start; see {self.console}")
        self.ask_qemu("qmp_capabilities")

    def ask_qemu(self, command, **arguments):
        print(json.dumps({"execute": command, "arguments": arguments}), file=self.monitor, flush=True)
        while "event" in (reply := json.loads(self.monitor.readline())):
            self.events.append(reply)
        check("return" in reply, f"{self}: QEMU refuses {command}: {reply}")
        return reply["return"]

    def save(self, folder):
        """Writes the memory and the disks of a paused guest there. It cannot resume."""
        def is_saved():
            status = self.ask_qemu("query-migrate")
            check(status.get("status") != "failed", f"{self}: QEMU cannot save the guest: {status}")
            return status.get("status") == "completed"

        self.ask_qemu("migrate-set-parameters", **{"max-bandwidth": 1 << 40})
        self.ask_qemu("migrate", uri=f"exec:cat >{shlex.quote(str(folder / self.name))}.memory")
        wait_for(f"QEMU to save {self}", is_saved)
        for disk in self.disks:
            shutil.copyfile(disk, folder / disk.name)

    def restore(self, folder):
        """Brings back the guest that save() has written, still paused."""
        for disk in self.disks:
            shutil.copyfile(folder / disk.name, disk)
        self.power_on("-S", "-incoming", f"exec:cat {shlex.quote(str(folder / self.name))}.memory")
        wait_for(f"QEMU to restore {self}", lambda: self.ask_qemu("query-status")["status"] == "paused")
        self.boot_id = None

    def resets_since(self, since):
        """Each reset that the guest has caused since that time.time(): its time, and "watchdog" or "kernel"."""
        self.ask_qemu("query-status")
        events = [(event["timestamp"]["seconds"] + event["timestamp"]["microseconds"] / 1e6, event["event"])
                  for event in self.events if event["event"] in ("WATCHDOG", "RESET")]
        return [(at, "watchdog" if name == "WATCHDOG" else "kernel") for at, name in events if at > since]

    def wait_for_boot(self):
        """Waits for the agent of a new boot. Other units may still be starting."""
        def new_boot_id():
            check(self.qemu.poll() is None, f"the QEMU of {self} has ended; see {self.console}")
            try:
                found = self.run("cat /proc/sys/kernel/random/boot_id", seconds=4)
            except Failure:
                return None
            return found != self.boot_id and found

        self.boot_id = wait_for(f"{self} to boot", new_boot_id, interval=1)

    def start(self, command, seconds=PATIENCE):
        """Starts a command of "sh -e", and returns the socket of its input and output: see guest/agent.c."""
        peer = socket.create_connection((self.address, AGENT_PORT), seconds)
        peer.sendall(command.encode() + b"\0")
        return peer

    def attempt(self, command, stdin=b"", seconds=PATIENCE):
        """Returns the exit status of a command, its output and its error output."""
        try:
            with self.start(command, seconds) as peer, peer.makefile("rb") as reply:
                peer.sendall(stdin)
                peer.shutdown(socket.SHUT_WR)
                output, ended, rest = reply.read().decode(errors="replace").rpartition("\0")
        except OSError as error:
            raise Failure(f"{self}: {command}: {error}") from None
        check(ended, f"{self}: {command}: the agent has sent no exit status")
        status, _, errors = rest.partition(" ")
        return int(status), output.strip(), errors.strip()

    def run(self, command, stdin=b"", seconds=PATIENCE):
        """Returns the output of a command, which must succeed."""
        status, output, errors = self.attempt(command, stdin, seconds)
        check(status == 0, f"{self}: {command}: exit status {status}: {errors or output}")
        return output

    def write(self, path, text):
        self.run(f"mkdir -p $(dirname {path}); cat >{path}; sync", text.encode())

    def reboot(self):
        self.start("systemctl reboot").close()

    def panic(self):
        """The kernel hangs until reset()."""
        before = self.console.stat().st_size
        self.start("echo c >/proc/sysrq-trigger").close()
        wait_for(f"the panic of {self}", lambda: b"Kernel panic" in self.console.read_bytes()[before:])

    def reset(self):
        self.ask_qemu("system_reset")

    def pause(self):
        """The guest's clocks stop, too."""
        self.ask_qemu("stop")

    def resume(self):
        self.ask_qemu("cont")
        self.run(f"date -s @{time.time()}")  # as NTP would

    def set_link(self, link, up):
        self.ask_qemu("set_link", name=f"eth{link}", up=up)

    def freeze_systemd(self):
        self.run("cd /sys/fs/cgroup/init.scope; echo 1 >cgroup.freeze\n"
                 "until grep -q 'frozen 1' cgroup.events; do :; done")

    def thaw_systemd(self):
        self.run("echo 0 >/sys/fs/cgroup/init.scope/cgroup.freeze")

    def fill_disk(self):
        """Takes all space that is free now on the root file system."""
        errors = self.attempt("fallocate -l 1T /filler || :; cat /dev/zero >>/filler")[2]
        check("cat: write error: No space left" in errors, f"the disk of {self} is not full: {errors}")

    def fail_spare_disk(self):
        """Each access to /dev/vdb fails until the next power_on(). Its content stays."""
        error = self.ask_qemu("human-monitor-command", **{"command-line": "drive_del virtio1"})
        check(not error, f"{self}: QEMU cannot remove the disk: {error}")

    def hang_disks(self, hangs):
        """At one byte a second, each disk does one more read or write, and all others wait for many minutes."""
        for device in ("virtio0", "virtio1"):
            self.ask_qemu("block_set_io_throttle", device=device, bps=int(hangs), bps_rd=0, bps_wr=0,
                          iops=0, iops_rd=0, iops_wr=0)

    def free_disk(self):
        self.run("rm /filler; sync")
