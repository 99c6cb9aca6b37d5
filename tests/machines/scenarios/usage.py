# SPDX-License-Identifier: Apache-2.0
"""A host reports the memory and the CPU time of a service as its kernel counts them.
Namespaces may lack those controllers."""
import json

from machine import check


def run(rig):
    owner = rig.web.wait_for_answer().machine
    usage = json.loads(rig.blixard(f"""debug rpc {owner} blixard.usage '{{"unit": "web.service"}}'"""))
    counted = int(owner.run("cat /sys/fs/cgroup/system.slice/web.service/memory.current"))
    print(f"   {usage}; the kernel counts {counted} bytes")
    check(counted / 2 < usage["memory_bytes"] < counted * 2, "the memory is not that of the service")
    check(usage["cpu_ns"] > 0, "the service has used no CPU time")
