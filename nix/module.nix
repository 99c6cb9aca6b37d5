# A member of a blixard cluster as a NixOS service:
#
#   services.blixard = {
#     enable = true;
#     openFirewall = true;
#     settings.services = true;
#     allow = [ "unit web.service" ];
#   };
#
# The data directory is made once, by "blixard cluster init" or "blixard cluster join" as the user
# blixard. The member waits for that.
{ config, lib, pkgs, ... }:

let
  cfg = config.services.blixard;
  text = value: if lib.isBool value then (if value then "yes" else "no") else toString value;
  setting = name: default: text (cfg.settings.${name} or default);
  runsServices = builtins.elem (setting "services" false) [ "yes" "true" "on" "1" "t" "y" ];

  copiesData = builtins.any (line: builtins.match " *data +[^#]* copy=yes( .*)?" line != null) cfg.allow;
  migrationPorts = builtins.match "([0-9]+)-([0-9]+)" (setting "migration-ports" "7410-7469");

  # The patterns of /etc/blixard.units are those of a shell.
  regexOf = builtins.replaceStrings [ "." "*" "?" "[!" ] [ "\\." ".*" "." "[^" ];
  vmPatterns = builtins.concatMap
    (line: let found = builtins.match " *unit +(microvm@[^ ]*) *" line; in if found == null then [ ] else found)
    cfg.allow;
  isManaged = name:
    builtins.any (pattern: builtins.match (regexOf pattern) "microvm@${name}.service" != null) vmPatterns;
  declaredVms = builtins.filter isManaged (builtins.attrNames (config.microvm.vms or { }));
  otherwise = "or leave it out of services.blixard.microvms.names";

  # They run the drbdadm of services.drbd.
  drbd = { restartIfChanged = false; path = [ "/run/current-system/sw" ]; };

  # NixOS's own script then removes each user that the configuration lacks. Userborn and systemd-sysusers do not.
  removesUsers = !config.users.mutableUsers
    && !(config.services.userborn.enable or false) && !(config.systemd.sysusers.enable or false);
in
{
  options.services.blixard = {
    enable = lib.mkEnableOption "a member of a blixard cluster";

    package = lib.mkOption {
      type = lib.types.package;
      description = "The package with the command, the units and the library.";
    };

    settings = lib.mkOption {
      type = lib.types.attrsOf (lib.types.oneOf [ lib.types.bool lib.types.ints.unsigned lib.types.str ]);
      default = { };
      example = { services = true; log-level = "debug"; };
      description = "Options of `blixard node run`, without their dashes.";
    };

    allow = lib.mkOption {
      type = lib.types.listOf lib.types.str;
      default = [ ];
      example = [ "unit microvm@*.service" "command /run/current-system/sw/bin/* user=jobs" ];
      description = "What the cluster may run on this host: the lines of /etc/blixard.units.";
    };

    microvms.enable = lib.mkEnableOption "the cluster's control of the machines of microvm.nix's host module";

    microvms.names = lib.mkOption {
      type = lib.types.listOf lib.types.str;
      default = [ "*" ];
      example = [ "db" "web-*" ];
      description = "The machines that the cluster manages, as patterns of a shell. The others stay this host's own.";
    };

    port = lib.mkOption {
      type = lib.types.port;
      default = 7400;
      description = "The port at which other members reach this one.";
    };

    openFirewall = lib.mkOption {
      type = lib.types.bool;
      default = false;
      description = "Whether to open the port in the firewall, and with microvms.enable or a data line with copy=yes in allow the ports of migrations.";
    };

    openAutoPorts = lib.mkOption {
      type = lib.types.bool;
      default = false;
      description = "Whether to open the TCP ports 20000 to 29999, from which services get their ports `auto`. That exposes any other server in this range, too.";
    };
  };

  config = lib.mkIf cfg.enable {
    assertions = [{
      assertion = runsServices -> cfg.allow != [ ];
      message = "services.blixard.allow: name the units that the cluster may run on this host";
    } {
      assertion = cfg.microvms.enable -> config.microvm.host.enable or false;
      message = "services.blixard.microvms: import the host module of microvm.nix";
    } {
      assertion = migrationPorts != null;
      message = "services.blixard.settings.migration-ports: must be FIRST-LAST";
    }] ++ map (name: {
      assertion = !isManaged name;
      message = "microvm.autostart: the cluster starts ${name}, on one host; set microvm.vms.${name}.autostart = false, ${otherwise}";
    }) (config.microvm.autostart or [ ]) ++ map (name: {
      assertion = !config.microvm.vms.${name}.restartIfChanged;
      message = "microvm.vms.${name}.restartIfChanged: the cluster restarts ${name} (blixard vm restart); set it to false, ${otherwise}";
    }) declaredVms;

    services.blixard.allow =
      lib.mkIf cfg.microvms.enable (map (name: "unit microvm@${name}.service") cfg.microvms.names);
    systemd.sockets.blixard-vm = lib.mkIf cfg.microvms.enable { wantedBy = [ "sockets.target" ]; };
    systemd.services."blixard-vm@" = lib.mkIf cfg.microvms.enable {
      serviceConfig.ExecStart = [ "" "${cfg.package}/sbin/blixard-helper vm --dir ${config.microvm.stateDir}" ];
      serviceConfig.ReadWritePaths = [ config.microvm.stateDir ];
      path = [ pkgs.gnutar ]; # copies shares
      restartIfChanged = false; # as the other helpers below
    };
    # With the default limit and RestartSec=5s, a guest that always crashes would never fail.
    systemd.services."microvm@" = lib.mkIf cfg.microvms.enable {
      startLimitIntervalSec = 120;
      startLimitBurst = 5;
      # A restart by systemd must not let the runner create a lost volume again.
      serviceConfig.ExecStartPre = [ "${cfg.package}/sbin/blixard-helper check" ];
      # Most runners' scripts return before the guest has shut down, which kills it.
      serviceConfig.ExecStop = lib.mkForce "${cfg.package}/sbin/blixard-helper stop";
      # systemd skips ExecStop= until the guest is ready. "run" turns this signal into a shutdown.
      serviceConfig.ExecStart =
        lib.mkForce "${cfg.package}/sbin/blixard-helper run ${config.microvm.stateDir}/%i/current/bin/microvm-run";
      serviceConfig.KillSignal = "SIGPWR";
      serviceConfig.SuccessExitStatus = "SIGPWR";
    };
    # A guest outlives the generation of the host that has its runner.
    systemd.tmpfiles.rules = map
      (name: "L+ /nix/var/nix/gcroots/microvm/booted-${name} - - - - ${config.microvm.stateDir}/${name}/booted")
      declaredVms;

    environment.systemPackages = [ cfg.package ];
    environment.etc."blixard.conf".text =
      lib.concatStrings (lib.mapAttrsToList (name: value: "${name} = ${text value}\n") cfg.settings);
    environment.etc."blixard.units".text = lib.concatMapStrings (line: line + "\n") cfg.allow;
    networking.firewall.allowedTCPPorts = lib.optional cfg.openFirewall cfg.port;
    networking.firewall.allowedTCPPortRanges =
      lib.optional (cfg.openFirewall && (cfg.microvms.enable || copiesData) && migrationPorts != null) {
        from = lib.toInt (builtins.elemAt migrationPorts 0);
        to = lib.toInt (builtins.elemAt migrationPorts 1);
      } ++ lib.optional cfg.openAutoPorts { from = 20000; to = 29999; };

    users.users.blixard = {
      isSystemUser = true;
      group = "blixard";
      home = "/var/lib/blixard";
    };
    users.groups.blixard = { };
    # The services of the users that this host has made keep running during a switch.
    system.activationScripts = lib.mkIf removesUsers {
      blixard-save-users.text = ''
        blixardUsers=$([ ! -e /etc/passwd ] || ${pkgs.gnused}/bin/sed -En \
          's/^([^:]+):[^:]*:([0-9]+):[0-9]+:blixard-service:.*/u \1 \2 blixard-service/p' /etc/passwd)
      '';
      users.deps = [ "blixard-save-users" ];
      blixard-restore-users.deps = [ "users" ];
      blixard-restore-users.text = ''
        [ -z "$blixardUsers" ] || printf '%s\n' "$blixardUsers" | ${config.systemd.package}/bin/systemd-sysusers -
      '';
    };

    # The units of the package have its paths. NixOS ignores their [Install]. The package's generator
    # restores the gates at boot, because /etc/systemd/system is read-only.
    systemd.packages = [ cfg.package ];
    systemd.tmpfiles.packages = [ cfg.package ];
    systemd.sockets.blixard-agentd.wantedBy = [ "sockets.target" ];
    systemd.sockets.blixard-data.wantedBy = [ "sockets.target" ];
    systemd.services."blixard-data@".path = lib.optional copiesData pkgs.rsync;
    systemd.sockets.blixard-programs.wantedBy = [ "sockets.target" ];
    systemd.sockets.blixard-exec.wantedBy = [ "sockets.target" ];
    systemd.sockets.blixard-logs.wantedBy = [ "sockets.target" ];
    systemd.services.blixard = {
      wantedBy = [ "multi-user.target" ];
      unitConfig.ConditionPathExists = "${setting "data-dir" "/var/lib/blixard"}/member.json";
      # systemd tests the condition once, so the disk must be mounted before.
      unitConfig.RequiresMountsFor = [ (setting "data-dir" "/var/lib/blixard") ];
      restartTriggers = [ config.environment.etc."blixard.conf".source ];
      # One restart at the end of a switch. Otherwise it is down during the whole activation, and
      # the host's lease expires.
      stopIfChanged = false;
    };
    systemd.services.blixard-agentd.stopIfChanged = false;
    # Each new package changes their ExecStart=, and a switch would stop them. That would demote a DRBD
    # Primary, take a Secondary down, or break off a copy, a download, a command or a migration.
    systemd.services."blixard-drbd@" = drbd;
    systemd.services."blixard-drbd-monitor@" = drbd;
    systemd.services."blixard-data@".restartIfChanged = false;
    systemd.services."blixard-exec@".restartIfChanged = false;
    systemd.services."blixard-logs@".restartIfChanged = false;
    systemd.services."blixard-programs@".restartIfChanged = false;
  };
}
