# Three machines found a cluster, and a service moves when its machine is lost.
# The members' addresses are their host names. Each machine resolves its own name to 127.0.0.2, too.
module:
let
  machine = {
    imports = [ module ];
    services.blixard = {
      enable = true;
      openFirewall = true;
      settings.services = true;
      allow = [ "unit beat.service" ];
    };
    systemd.services.beat.script = "exec sleep infinity";
  };
in
{
  name = "blixard";
  nodes = { n1 = machine; n2 = machine; n3 = machine; };
  testScript = ''
    start_all()
    machines = [n1, n2, n3]
    for m in machines:
        m.wait_for_unit("multi-user.target")
    members = " ".join(f"{m.name}={m.name}:7400" for m in machines)
    n1.succeed(f"blixard cluster init --bundle /tmp/keys {members}")
    for m in machines:
        bundle = n1.succeed(f"cat /tmp/keys/{m.name}.bundle")
        m.succeed(f"install -o blixard -m 600 /dev/null /tmp/bundle; cat >/tmp/bundle <<'END'\n{bundle}\nEND")
        m.succeed("runuser -u blixard -- blixard cluster init --from /tmp/bundle")
        # The unit is ready only when a majority of the members runs.
        m.succeed("systemctl start --no-block blixard")
    for m in machines:
        m.wait_for_unit("blixard.service")
    n1.succeed("blixard cluster wait --timeout 60s")
    n1.succeed("blixard kv put /hello world")
    assert "world" in n3.succeed("blixard kv get /hello --consistent")

    n1.succeed("blixard svc define beat --unit beat.service")
    n1.succeed("blixard svc start beat --node n3 --wait")
    n3.crash()
    n1.wait_until_succeeds("systemctl is-active beat || blixard svc status beat | grep n2", timeout=120)
  '';
}
