# SPDX-License-Identifier: Apache-2.0
# mypy: allow-untyped-calls, disable-error-code=import
"""Three servers of ZooKeeper, with the settings of Debian's zoo.cfg and zkServer.sh."""
from __future__ import annotations

import contextlib
import os
import pathlib
import re
import shutil
import socket
import subprocess
from typing import Any

from cluster import Cluster, free_port

# Those of "scripts/deps stores".
JARS = pathlib.Path(__file__).resolve().parents[1] / "build-tools/zookeeper/usr/share/java"
CLASSES = ":".join(f"{JARS}/{name}.jar" for name in (
    "zookeeper", "zookeeper-jute", "slf4j-api", "slf4j-simple", "metrics-core", "snappy-java", "commons-io"))
# A killed JVM would leave its performance data in /tmp.
JAVA = ("java", "-Xmx1000m", "-XX:-UsePerfData", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", CLASSES)


def is_installed() -> bool:
    return JARS.exists() and shutil.which("java") is not None


class ZooKeeper(Cluster):
    title = "ZooKeeper"
    load_flags = ("--zookeeper",)
    value_max = 1000000  # jute.maxbuffer is less than 1 MiB

    def __init__(self, where: str, build: str, network: Any = None, disks: Any = None) -> None:
        super().__init__(where, network, disks)
        self.holder = f"{build}/bench/bench-zookeeper-lock"
        self.ports = {name: free_port() for name in self.names}
        servers = [f"server.{number}={self.hosts[name]}:{free_port()}:{free_port()}"
                   for number, name in enumerate(self.names, 1)]
        for number, name in enumerate(self.names, 1):
            data = pathlib.Path(self.data(name))
            data.mkdir()
            (data / "myid").write_text(f"{number}\n", encoding="ascii")
            settings = ["tickTime=2000", "initLimit=10", "syncLimit=5", f"dataDir={data}", *servers,
                        f"clientPortAddress={self.hosts[name]}", f"clientPort={self.ports[name]}",
                        "admin.enableServer=false"]  # it would listen on all addresses
            pathlib.Path(self.path(name + ".cfg")).write_text("\n".join(settings) + "\n", encoding="utf-8")

    def command(self, name: str) -> list[str]:
        return [*JAVA, "org.apache.zookeeper.server.quorum.QuorumPeerMain", self.path(name + ".cfg")]

    def address(self, name: str) -> str:
        return f"{self.hosts[name]}:{self.ports[name]}"

    def status(self, name: str) -> dict[str, str]:
        """The answer to "srvr". It is empty unless the server serves."""
        try:
            with socket.create_connection((self.hosts[name], self.ports[name]), 1) as connection, \
                    connection.makefile() as answer:
                connection.sendall(b"srvr")
                return dict(re.findall(r"(?m)^(.*?): (.*)$", answer.read()))
        except OSError:
            return {}

    def leads(self, name: str) -> bool:
        return self.status(name).get("Mode") == "leader"

    def zxid(self, name: str) -> int:
        return int(self.status(name).get("Zxid", "-1"), 16)

    def term(self) -> int:
        return self.zxid(self.leader()) >> 32

    def serves(self, name: str) -> bool:
        """Whether it has applied what the leader has. A new epoch begins with a counter of 0, which only
        the leader shows."""
        wanted = self.zxid(self.leader())
        return self.zxid(name) >= (wanted if wanted & 0xffffffff else 0)

    def compiler_us(self) -> float:
        ticks = 0
        for process in self.processes.values():
            for path in pathlib.Path(f"/proc/{process.pid}/task").glob("*/stat"):
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
                    name, fields = path.read_text(encoding="utf-8").rsplit(")", 1)
                    ticks += sum(map(int, fields.split()[11:13])) if "CompilerThre" in name else 0
        return ticks * 1e6 / os.sysconf("SC_CLK_TCK")

    def lock_command(self, lock: str, names: list[str]) -> list[str]:
        return [self.holder, ",".join(map(self.address, names)), "/" + lock]

    def drop_history(self) -> None:
        """What zkCleanup.sh does."""
        for name in self.names:
            subprocess.run([*JAVA, "org.apache.zookeeper.server.PurgeTxnLog", self.data(name), "-n", "3"],
                           capture_output=True, check=True)
