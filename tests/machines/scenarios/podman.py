# SPDX-License-Identifier: Apache-2.0
"""The recipe of docs/operate/services.md, with a container that ignores SIGTERM. It ends with its unit, migrates,
and is fenced in a partition while systemd is frozen."""
import re

from machine import CLUSTER, check
from rig import each, replace, section

PACKAGES = ["crun", "podman"]
PORT = 7003
IMPORT = """program=/usr/local/bin/rig-answer
tar -ch $program $(ldd $program | grep -o '/[^ ]*') | podman import - answer"""


def check_gone(host, when):
    """A frozen systemd reaps no zombie."""
    states = host.run("ps -C rig-answer -o state= || [ $? = 1 ]").split()
    check(set(states) <= {"Z"}, f"the container still runs on {host} {when}")


def run(rig):
    unit = "".join(re.findall(r"^    (.*\n)", section("operate/services.md", "Containers"), re.M))
    unit = replace(unit, {"IMAGE": f"--network host answer /usr/local/bin/rig-answer {PORT}"})
    each(rig.hosts, lambda host: host.run(IMPORT))
    web = rig.start_service("web", PORT, unit=unit, stop_timeout=5)
    host = web.wait_for_answer().machine
    group = host.run("cat /proc/$(pgrep -x rig-answer)/cgroup")
    check("/web.service/" in group, f"the container runs in {group}")
    check("unfenceable" not in rig.blixard("svc show web -o json"), "the host reports the unit as unfenceable")

    rig.blixard("svc stop web --wait")
    check_gone(host, "after the stop")
    rig.blixard(f"svc start web --node {host} --wait")
    web.wait_for_answer()
    rig.blixard(f"svc migrate web --to {rig.other_host(host)} --wait")
    check_gone(host, "after the migration")

    def freeze_and_cut(owner):
        owner.freeze_systemd()
        owner.set_link(CLUSTER, up=False)

    fenced = rig.fail_over(freeze_and_cut)[0].machine
    check_gone(fenced, "after the fence")
    fenced.thaw_systemd()
    fenced.set_link(CLUSTER, up=True)
    rig.settle()
    # The fence has killed conmon too, so Podman has not removed the container.
    rig.blixard(f"svc migrate web --to {fenced} --wait")
    check(web.wait_for_answer().machine is fenced, f"the container has not returned to {fenced}")
