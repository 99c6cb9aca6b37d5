# Evaluates the module without NixOS and without building anything. Prints what it configures:
#
#   nix-instantiate --eval --strict --json nix/eval.nix --arg lib 'import <nixpkgs/lib>'
{ lib }:
let
  any = lib.mkOption { type = lib.types.anything; default = { }; };
  stubs = {
    options = {
      assertions = lib.mkOption { type = lib.types.listOf lib.types.anything; };
      environment.systemPackages = lib.mkOption { type = lib.types.listOf lib.types.anything; };
      environment.etc = lib.mkOption {
        type = lib.types.attrsOf (lib.types.submodule ({ name, ... }: {
          options.text = lib.mkOption { type = lib.types.lines; };
          options.source = lib.mkOption { type = lib.types.str; default = "/etc/" + name; };
        }));
      };
      networking.firewall.allowedTCPPorts = lib.mkOption { type = lib.types.listOf lib.types.port; };
      networking.firewall.allowedTCPPortRanges = lib.mkOption { type = lib.types.listOf lib.types.anything; };
      microvm = any;
      system = any;
      users = any;
      systemd = any;
    };
  };
  config = (lib.evalModules {
    specialArgs.pkgs = { gnused = "/gnused"; gnutar = "/gnutar"; };
    modules = [
      ./module.nix
      stubs
      {
        services.blixard = {
          enable = true;
          package = { type = "derivation"; name = "blixard"; outPath = "/blixard"; };
          openFirewall = true;
          settings = { services = true; log-level = "debug"; };
          microvms.enable = true;
        };
        microvm = { host.enable = true; stateDir = "/var/lib/microvms"; };
        users.mutableUsers = false;
        systemd.package = "/systemd";
      }
    ];
  }).config;
in
assert lib.all (a: a.assertion) config.assertions;
assert config.environment.etc."blixard.conf".text == "log-level = debug\nservices = yes\n";
assert config.environment.etc."blixard.units".text == "unit microvm@*.service\n";
assert config.networking.firewall.allowedTCPPorts == [ 7400 ];
assert config.networking.firewall.allowedTCPPortRanges == [{ from = 7410; to = 7469; }];
assert config.systemd.sockets.blixard-data.wantedBy == [ "sockets.target" ];
assert config.systemd.sockets.blixard-logs.wantedBy == [ "sockets.target" ];
assert config.systemd.sockets.blixard-vm.wantedBy == [ "sockets.target" ];
assert !config.systemd.services.blixard.stopIfChanged;
assert !config.systemd.services.blixard-agentd.stopIfChanged;
assert !config.systemd.services."blixard-drbd@".restartIfChanged;
assert config.system.activationScripts.users.deps == [ "blixard-save-users" ];
{ inherit (config) system systemd users; }
