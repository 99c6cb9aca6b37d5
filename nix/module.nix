# A member of a blixard cluster as a NixOS service:
#
#   services.blixard = {
#     enable = true;
#     openFirewall = true;
#     settings.services = true;
#     allow = [ "unit microvm@*.service" "unit web.service" ];
#   };
#
# The data directory is made once, by "blixard cluster init" or "blixard cluster join" as the user
# blixard. The member waits for that.
{ config, lib, pkgs, ... }:

let
  cfg = config.services.blixard;
  text = value: if lib.isBool value then (if value then "yes" else "no") else toString value;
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

    port = lib.mkOption {
      type = lib.types.port;
      default = 7400;
      description = "The port at which other members reach this one.";
    };

    openFirewall = lib.mkOption {
      type = lib.types.bool;
      default = false;
      description = "Whether to open the port in the firewall.";
    };
  };

  config = lib.mkIf cfg.enable {
    assertions = [{
      assertion = text (cfg.settings.services or false) == "yes" -> cfg.allow != [ ];
      message = "services.blixard.allow: name the units that the cluster may run on this host";
    } {
      assertion = cfg.microvms.enable -> config.microvm.host.enable or false;
      message = "services.blixard.microvms: import the host module of microvm.nix";
    }];

    services.blixard.allow = lib.mkIf cfg.microvms.enable [ "unit microvm@*.service" ];
    systemd.sockets.blixard-vm = lib.mkIf cfg.microvms.enable { wantedBy = [ "sockets.target" ]; };
    systemd.services."blixard-vm@" = lib.mkIf cfg.microvms.enable {
      serviceConfig.ExecStart = [ "" "${cfg.package}/sbin/blixard-helper vm --dir ${config.microvm.stateDir}" ];
      serviceConfig.ReadWritePaths = [ config.microvm.stateDir ];
    };
    # With the default limit and RestartSec=5s, a guest that always crashes would never fail.
    systemd.services."microvm@" = lib.mkIf cfg.microvms.enable {
      startLimitIntervalSec = 120;
      startLimitBurst = 5;
    };

    environment.systemPackages = [ cfg.package ];
    environment.etc."blixard.conf".text =
      lib.concatStrings (lib.mapAttrsToList (name: value: "${name} = ${text value}\n") cfg.settings);
    environment.etc."blixard.units".text = lib.concatMapStrings (line: line + "\n") cfg.allow;
    networking.firewall.allowedTCPPorts = lib.optional cfg.openFirewall cfg.port;

    users.users.blixard = {
      isSystemUser = true;
      group = "blixard";
      home = "/var/lib/blixard";
    };
    users.groups.blixard = { };

    # The units of the package have its paths. NixOS ignores their [Install]. The package's generator
    # restores the gates at boot, because /etc/systemd/system is read-only.
    systemd.packages = [ cfg.package ];
    systemd.tmpfiles.packages = [ cfg.package ];
    systemd.sockets.blixard-agentd.wantedBy = [ "sockets.target" ];
    systemd.sockets.blixard-logs.wantedBy = [ "sockets.target" ];
    systemd.services.blixard = {
      wantedBy = [ "multi-user.target" ];
      unitConfig.ConditionPathExists = "/var/lib/blixard/member.json";
      restartTriggers = [ config.environment.etc."blixard.conf".source ];
      # One restart at the end of a switch. Otherwise it is down during the whole activation, and
      # the host's lease expires.
      stopIfChanged = false;
    };
    systemd.services.blixard-agentd.stopIfChanged = false;
  };
}
