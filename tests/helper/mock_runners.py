#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes runners with the layout and the command lines of microvm.nix, for each of its hypervisors.

A script stands for the hypervisor and its guest. The guest counts its boots in each writable volume
and share, and appends "PATH COUNT HOST" to a ledger. So a guest that gets an empty or outdated volume
repeats a count. cloud-hypervisor and Firecracker continue as fake_vmm.py. Nothing answers at the others'
sockets. The command lines follow microvm.nix 71beea00. With --real, tests/machines gives them to the real programs.

    mock_runners.py STORE NAME HYPERVISOR [--volume IMAGE]... [--share SOURCE]... [--ledger FILE]
"""
import argparse
import dataclasses
import json
import pathlib
import shlex
import shutil

LINUX = ["qemu", "cloud-hypervisor", "firecracker", "crosvm", "kvmtool", "stratovirt", "alioth"]
PROTOCOLS = {"qemu": ["9p", "virtiofs"], "cloud-hypervisor": ["virtiofs"], "firecracker": [],
             "crosvm": ["9p", "virtiofs"], "kvmtool": ["9p"], "stratovirt": ["virtiofs"],
             "alioth": ["virtiofs"], "vfkit": ["virtiofs"]}
PROGRAMS = {"qemu": "qemu-system-x86_64", "kvmtool": "lkvm"}
DISK, KERNEL, INITRD = (f"/nix/store/x-{name}" for name in ("store-disk.erofs", "linux/bzImage", "initrd"))
CMDLINES = {"firecracker": "console=ttyS0,115200 reboot=k panic=1 i8042.noaux i8042.nomux i8042.nopnp i8042.dumbkbd"}
VIRTIOFSD = """#!/bin/sh
: >"${1#--socket-path=}"
exec sleep infinity
"""
# Like that of microvm.nix, it outlives each virtiofsd, and starts none again.
SUPERVISORD = """#!/bin/sh
rm -f SOCKETS
for script in $(sed -n '/^.program:/,$s/^command=//p' "$2"); do "$script" & done
for socket in SOCKETS; do until [ -e "$socket" ]; do sleep 0.1; done; done
systemd-notify --ready
exec sleep infinity
"""


@dataclasses.dataclass
class Volume:
    image: str
    read_only: bool = False
    auto_create: bool = True
    format: str = "raw"


@dataclasses.dataclass
class Share:
    source: str
    proto: str
    tag: str = "data"
    read_only: bool = False


@dataclasses.dataclass
class Machine:
    name: str
    hypervisor: str
    volumes: list = dataclasses.field(default_factory=list)
    shares: list = dataclasses.field(default_factory=list)
    macs: list = dataclasses.field(default_factory=list)  # each gives a tap
    vcpu: int = 1
    memory: int = 128
    balloon: bool = False
    socket: bool = True
    extra_args: list = dataclasses.field(default_factory=list)
    extra_args_script: str = ""
    facts: bool = False  # with the file that the guest's NixOS module writes, and its changes for Firecracker
    ledger: str = "/dev/null"
    append: str = "init=/nix/store/x-nixos-system/init"
    is_real: bool = False  # the hypervisor and virtiofsd are those on PATH

    def cmdline(self):
        return f"{CMDLINES.get(self.hypervisor, 'console=ttyS0 reboot=t panic=-1')} {self.append}"

    def taps(self):
        return [(f"vm-{self.name}{i}", mac) for i, mac in enumerate(self.macs)]

    def socket_of(self, share):
        return f"{self.name}-virtiofs-{share.tag}.sock"


def on(flag):
    return "on" if flag else "off"


def true(flag):
    return "true" if flag else "false"


def qemu(m, _):
    bus = "pci" if m.shares else "device"
    args = ["-name", m.name, "-M", f"microvm,accel=kvm:tcg,acpi=on,pcie={on(m.shares)},pic=off,pit=off,rtc=on",
            "-m", f"{m.memory}M", "-smp", m.vcpu,
            "-nodefaults", "-no-user-config", "-no-reboot", "-kernel", KERNEL, "-initrd", INITRD,
            "-chardev", "stdio,id=stdio,signal=off", "-device", f"virtio-rng-{bus}", "-serial", "chardev:stdio",
            "-enable-kvm", "-cpu", "host,+x2apic,-sgx", "-device", "i8042", "-append", m.cmdline(),
            "-drive", f"id=store,format=raw,read-only=on,file={DISK},if=none,aio=io_uring",
            "-device", f"virtio-blk-{bus},drive=store", "-nographic", "-sandbox", "on"]
    args += ["-qmp", f"unix:{m.name}.sock,server,nowait"] * m.socket
    args += ["-device", f"virtio-balloon-{bus},free-page-reporting=on,id=balloon0"] * m.balloon
    for letter, v in zip("bcdefghijklmnopqrstuvwxyz", m.volumes, strict=False):
        args += ["-drive", f"id=vd{letter},format=raw,file={v.image},if=none,aio=io_uring,discard=unmap,"
                 f"read-only={on(v.read_only)}", "-device", f"virtio-blk-{bus},drive=vd{letter}"]
    if m.shares:
        args += ["-numa", "node,memdev=mem", "-object", f"memory-backend-memfd,id=mem,size={m.memory}M,share=on"]
    for i, s in enumerate(m.shares):
        if s.proto == "9p":
            args += ["-fsdev", f"local,id=fs{i},path={s.source},security_model=none,readonly={true(s.read_only)}",
                     "-device", f"virtio-9p-pci,fsdev=fs{i},mount_tag={s.tag}"]
        else:
            args += ["-chardev", f"socket,id=fs{i},path={m.socket_of(s)}",
                     "-device", f"vhost-user-fs-pci,chardev=fs{i},tag={s.tag}"]
    for tap, mac in m.taps():
        args += ["-netdev", f"tap,id={tap},ifname={tap},script=no,downscript=no",
                 "-device", f"virtio-net-{bus},netdev={tap},mac={mac}"]
    return args


def cloud_hypervisor(m, _):
    memory = "shared=on" if m.shares else "mergeable=on,shared=off"
    args = ["--cpus", f"boot={m.vcpu}", "--watchdog", "--kernel", KERNEL, "--initramfs", INITRD,
            "--cmdline", m.cmdline(), "--seccomp", "true", "--memory", f"{memory},size={m.memory}M",
            "--platform", "", "--console", "null", "--serial", "tty"]
    args += ["--balloon", "free_page_reporting=on,size=0M"] * m.balloon
    args += ["--disk", f"path={DISK},readonly=on"]
    args += [f"direct=off,image_type={v.format},path={v.image},readonly={on(v.read_only)}" for v in m.volumes]
    args += ["--fs"] * bool(m.shares) + [f"socket={m.socket_of(s)},tag={s.tag}" for s in m.shares]
    args += ["--api-socket", f"{m.name}.sock"] * m.socket
    return args + ["--net"] * bool(m.macs) + [f"mac={mac},tap={tap}" for tap, mac in m.taps()]


def firecracker(m, put):
    drives = [Volume(DISK, read_only=True), *m.volumes]
    config = {"boot-source": {"kernel_image_path": KERNEL, "initrd_path": INITRD, "boot_args": m.cmdline()},
              "machine-config": {"vcpu_count": m.vcpu, "mem_size_mib": m.memory, "smt": True},
              "drives": [{"drive_id": f"d{i}", "path_on_host": v.image, "is_root_device": False,
                          "is_read_only": v.read_only, "io_engine": "Async"} for i, v in enumerate(drives)],
              "network-interfaces": [{"iface_id": tap, "host_dev_name": tap, "guest_mac": mac}
                                     for tap, mac in m.taps()],
              "vsock": None}
    if m.facts:
        config["boot-source"]["boot_args"] += " i8042.nopnp=0"
        config["drives"] = [{**drive, "cache_type": "Writeback"} for drive in config["drives"]]
    return ["--config-file", put("firecracker.json", json.dumps(config, indent=2)),
            "--api-sock", f"{m.name}.sock", "--enable-pci"]


def crosvm(m, _):
    args = ["run", "-m", m.memory, "-c", m.vcpu, "--serial", "type=stdout,console=true,stdin=true", "-p", m.cmdline(),
            "--balloon-page-reporting" if m.balloon else "--no-balloon", "-r", DISK]
    args += ["-s", f"{m.name}.sock"] * m.socket
    for v in m.volumes:
        args += ["--block", f"{v.image},o_direct=false,ro={true(v.read_only)}"]
    for s in m.shares:
        args += (["--shared-dir", f"{s.source}:{s.tag}:type=p9"] if s.proto == "9p"
                 else ["--vhost-user", f"type=fs,socket={m.socket_of(s)}"])
    for tap, mac in m.taps():
        args += ["--net", f"tap-name={tap},mac={mac}"]
    return [*args, "--initrd", INITRD, KERNEL]


def kvmtool(m, _):
    args = ["run", "--name", m.name, "-m", m.memory, "-c", m.vcpu, "--console", "serial", "--rng",
            "-k", KERNEL, "-i", INITRD, "-p", m.cmdline(), "-d", f"{DISK},ro"] + ["--balloon"] * m.balloon
    for v in m.volumes:
        args += ["-d", v.image + ",ro" * v.read_only]
    for s in m.shares:
        args += ["--9p", f"{s.source},{s.tag}"]
    for tap, mac in m.taps():
        args += ["-n", f"mode=tap,tapif={tap},guest_mac={mac}"]
    return args


def stratovirt(m, _):
    args = ["-name", m.name, "-machine", "microvm", "-m", m.memory, "-smp", m.vcpu, "-kernel", KERNEL,
            "-initrd", INITRD, "-append", m.cmdline(), "-serial", "stdio",
            "-object", "rng-random,id=rng,filename=/dev/random", "-device", "virtio-rng-device,rng=rng,id=rng_dev",
            "-drive", f"id=store,format=raw,readonly=on,file={DISK},if=none,aio=io_uring,direct=false",
            "-device", "virtio-blk-device,drive=store,id=blk_store"]
    args += ["-qmp", f"unix:{m.name}.sock,server,nowait"] * m.socket
    for i, v in enumerate(m.volumes):
        args += ["-drive", f"id=vd{i},format=raw,if=none,aio=io_uring,file={v.image},direct=off,"
                 f"readonly={on(v.read_only)}", "-device", f"virtio-blk-device,drive=vd{i},id=blk_vd{i}"]
    for i, s in enumerate(m.shares):
        args += ["-chardev", f"socket,id=fs{i},path={m.socket_of(s)}",
                 "-device", f"vhost-user-fs-device,chardev=fs{i},tag={s.tag},id=fs{i}"]
    for tap, mac in m.taps():
        args += ["-netdev", f"tap,id={tap},queues={m.vcpu},ifname={tap}",
                 "-device", f"virtio-net-device,id=net_{tap},netdev={tap},mac={mac},mq=off"]
    return args


def alioth(m, _):
    args = ["run", "--memory", f"size={m.memory}M,backend=memfd", "--num-cpu", m.vcpu, "-k", KERNEL, "-i", INITRD,
            "-c", m.cmdline(), "--entropy", "--blk", f"path={DISK},readonly=true"]
    for v in m.volumes:
        args += ["--blk", f"path={v.image},readOnly={true(v.read_only)}"]
    for s in m.shares:
        args += ["--fs", f"vu,socket={m.socket_of(s)},tag={s.tag}"]
    for tap, mac in m.taps():
        args += ["--net", f"if_name={tap},mac={mac},queue_pairs={m.vcpu},mtu=1500"]
    return args


def vfkit(m, _):
    """It runs only on macOS, so the cluster does not know it."""
    args = ["--cpus", m.vcpu, "--memory", m.memory, "--bootloader", f"linux,kernel={KERNEL},initrd={INITRD}"]
    for v in m.volumes:
        args += ["--device", f"virtio-blk,path={v.image}"]
    for s in m.shares:
        args += ["--device", f"virtio-fs,sharedDir={s.source},mountTag={s.tag}"]
    return args


def guest(m, put):
    files = [v.image for v in m.volumes if not v.read_only]
    files += [f"{s.source}/boots" for s in m.shares if not s.read_only and s.source != "/nix/store"]
    rest = "sleep infinity"
    if m.hypervisor == "firecracker" or (m.hypervisor == "cloud-hypervisor" and m.socket):
        fake = put("fake_vmm.py", pathlib.Path(__file__).with_name("fake_vmm.py").read_text())
        rest = f"{fake} {m.hypervisor} {m.name}.sock"
    return f"""#!/bin/bash
for file in {shlex.join(files)}; do
	count=0
	[ ! -e "$file" ] || read -r -d '' -n 16 count <"$file"
	printf '%d\\0' $((count + 1)) 1<>"$file" || exit
	echo "$file $((count + 1)) $HOSTNAME" >>{shlex.quote(m.ledger)}
done
exec {rest}
"""


def shutdown_script(m):
    """Each asks once. Only that for cloud-hypervisor waits until the guest has shut down."""
    if m.is_real:
        return "#!/bin/sh\n"  # the machines have neither curl nor socat, so only the helper asks
    curl = f"curl -s --unix-socket {m.name}.sock -X PUT http://localhost"
    wait = 'while kill -0 "$MAINPID" 2>/dev/null; do sleep 0.5; done'
    return "#!/bin/sh\n" + {
        "cloud-hypervisor": f"{curl}/api/v1/vm.power-button\n{wait}\n",
        "firecracker": f"""{curl}/actions -d '{{ "action_type": "SendCtrlAltDel" }}'\n""",
    }.get(m.hypervisor, '[ -z "$MAINPID" ] || kill "$MAINPID"\n')


def run_script(m, put):
    name = PROGRAMS.get(m.hypervisor, m.hypervisor)
    program = shutil.which(name) if m.is_real else put(f"bin/{name}", guest(m, put))
    words = [program, *globals()[m.hypervisor.replace("-", "_")](m, put), *m.extra_args]
    if m.hypervisor == "stratovirt":
        words.insert(0, put("bin/unbuffer", '#!/bin/sh\nexec "$@"\n'))
    creation = "".join(f"if [ ! -e '{v.image}' ]; then\n  touch '{v.image}'\n  truncate -s 8M '{v.image}'\nfi\n"
                       for v in m.volumes if v.auto_create)
    if m.hypervisor in ("cloud-hypervisor", "firecracker"):  # neither starts if its socket exists
        creation = f"rm -f '{m.name}.sock'\n{creation}"
    extra = f"$({m.extra_args_script})\n" if m.extra_args_script else ""
    return (f"#!/bin/bash\nset -eou pipefail\n\n{creation}\nruntime_args={extra}\n\n"
            f'exec -a "microvm@{m.name}" {shlex.join(map(str, words))} ${{runtime_args:-}}\n')


def virtiofsd_script(m, shares, put):
    config = "[eventlistener:notify]\ncommand=/nix/store/x-supervisord-event-handler\n"
    program = "virtiofsd" if m.is_real else put("virtiofsd", VIRTIOFSD)
    for s in shares:
        script = put(f"virtiofsd-{s.tag}", f"#!/bin/sh\nexec {program} \\\n  --socket-path={m.socket_of(s)} \\\n"
                     f"  --shared-dir={shlex.quote(s.source)} \\\n  {'--readonly' * s.read_only} \\\n\n")
        config += f"\n[program:virtiofsd-{s.tag}]\ncommand={script}\nstderr_syslog=true\n"
    sockets = shlex.join(map(m.socket_of, shares))
    supervisord = put("supervisord", SUPERVISORD.replace("SOCKETS", sockets))
    return f'#!/bin/sh\nexec {supervisord} --configuration {put("supervisord.conf", config)} "$@"\n'


def facts(m):
    return {"version": 1, "hypervisor": m.hypervisor, "vcpu": m.vcpu, "memory_mib": m.memory,
            "volumes": [{**dataclasses.asdict(v), "size_mib": 8 * v.auto_create} for v in m.volumes],
            "shares": [dataclasses.asdict(s) for s in m.shares],
            "interfaces": [{"id": tap, "type": "tap", "mac": mac} for tap, mac in m.taps()],
            "complete": not m.extra_args and not m.extra_args_script,
            "abilities": {"console": False, "live": False, "balloon": m.balloon, "addresses": False}}


def write(store, m, version="aaaa"):
    """Returns the runner's directory. Its programs are links to other paths of the store."""
    runner = pathlib.Path(store).resolve() / f"{version}-microvm-{m.hypervisor}-{m.name}"

    def put(name, text, top=pathlib.Path(f"{runner}-parts")):
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)
        (top / name).chmod(0o755)
        return top / name

    virtiofs = [s for s in m.shares if s.proto == "virtiofs"]
    scripts = {"microvm-run": run_script(m, put)}
    files = {"hypervisor": m.hypervisor, "tap-flags": "vnet_hdr"}
    if m.socket and m.hypervisor not in ("kvmtool", "stratovirt", "alioth"):
        scripts["microvm-shutdown"] = shutdown_script(m)
    if m.hypervisor == "kvmtool" or (m.socket and m.hypervisor in ("qemu", "cloud-hypervisor", "crosvm")):
        scripts["microvm-balloon"] = '#!/bin/sh\necho "$1" >>balloon.log\n'
    if m.macs:
        scripts["tap-up"] = scripts["tap-down"] = "#!/bin/sh\n"
        files["tap-interfaces"] = "\n".join(tap for tap, _ in m.taps())
    if virtiofs:
        scripts["virtiofsd-run"] = virtiofsd_script(m, virtiofs, put)
    for s in virtiofs:
        files |= {f"virtiofs/{s.tag}/socket": m.socket_of(s), f"virtiofs/{s.tag}/source": s.source}
    (runner / "bin").mkdir(parents=True)
    for name, text in scripts.items():
        (runner / "bin" / name).symlink_to(put(name, text))
    for name, text in files.items():
        put(f"share/microvm/{name}", text + "\n", runner)
    if m.facts:
        put("share/blixard/facts.json", json.dumps(facts(m)), runner)
    return runner


def main():
    parser = argparse.ArgumentParser(description="Writes a runner, and prints its directory.")
    for name in "store", "name", "hypervisor":
        parser.add_argument(name)
    for name in "--volume", "--share", "--mac", "--extra-arg":
        parser.add_argument(name, action="append", default=[])
    for name in "--facts", "--balloon", "--no-socket", "--real":
        parser.add_argument(name, action="store_true")
    parser.add_argument("--ledger", default="/dev/null")
    parser.add_argument("--memory", type=int, default=Machine.memory)
    parser.add_argument("--append", default=Machine.append)
    parser.add_argument("--version", default="aaaa", help="stands for the hash of the store path")
    args = parser.parse_args()
    shares = [Share(source, PROTOCOLS[args.hypervisor][-1], f"data{i}") for i, source in enumerate(args.share)]
    print(write(args.store, Machine(
        args.name, args.hypervisor, [Volume(image) for image in args.volume], shares, args.mac, balloon=args.balloon,
        socket=not args.no_socket, extra_args=args.extra_arg, facts=args.facts, ledger=args.ledger,
        memory=args.memory, append=args.append, is_real=args.real), args.version))


if __name__ == "__main__":
    main()
