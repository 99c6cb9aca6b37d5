# SPDX-License-Identifier: Apache-2.0
# A host that is server and client. orchestrator.sh replaces @I@ by its number.
name     = "n@I@"
data_dir = "/var/lib/nomad"
advertise {
  http = "10.79.0.@I@"
  rpc  = "10.79.0.@I@"
  serf = "10.79.0.@I@"
}
server {
  enabled          = true
  bootstrap_expect = 3
  server_join {
    retry_join     = ["10.79.0.1", "10.79.0.2", "10.79.0.3"]
    retry_interval = "1s"
    retry_max      = 120
  }
  #tuned min_heartbeat_ttl      = "1s"
  #tuned heartbeat_grace        = "1s"
  #tuned failover_heartbeat_ttl = "3s"
}
plugin "raw_exec" {
  config { enabled = true }
}

# Nothing may look for a cloud, Consul, Vault, Docker or an update.
disable_update_check = true
client {
  enabled           = true
  network_interface = "eth0"
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"
    "driver.allowlist"     = "raw_exec"
  }
}
consul {
  auto_advertise   = false
  server_auto_join = false
  client_auto_join = false
}
