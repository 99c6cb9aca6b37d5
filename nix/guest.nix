# For a guest of microvm.nix that a blixard cluster runs. Import it beside that project's module:
#
#   imports = [ microvm.nixosModules.microvm blixard.nixosModules.guest ];
#
# docs/operate/nixos.md describes what it adds, and docs/operate/microvms.md the facts that it writes.
{ config, options, lib, pkgs, ... }:

let
  cfg = config.blixard.guest;
  vm = config.microvm;
  host = vm.vmHostPackages;
  isEnabled = cfg.enable && vm.guest.enable;
  isQemu = isEnabled && vm.hypervisor == "qemu";
  isFirecracker = isEnabled && vm.hypervisor == "firecracker";
  hasConsole = isQemu && cfg.console;
  hasAddresses = isQemu && cfg.addresses && vm.interfaces != [ ];

  # blixard-helper looks for this name in bin/microvm-run.
  incoming = host.writeShellScript "blixard-incoming" ''
    [ "''${BLIXARD_INCOMING:-0}" != 1 ] || echo "-incoming defer -S"
  '';
  fwCfgName = "opt/org.blixard/addresses";
  passAddresses = host.writeShellScript "blixard-fw-cfg" ''
    [ ! -r blixard-addresses ] || echo "-fw_cfg name=${fwCfgName},file=blixard-addresses"
  '';
  consoleArgs = [
    "-chardev"
    "socket,id=console,path=console.sock,server=on,wait=off,logfile=/dev/fd/99,logappend=on"
    "-serial"
    "chardev:console"
  ];

  ownArgs = builtins.filter (arg: !(hasConsole && builtins.elem arg consoleArgs))
    (vm.${vm.hypervisor}.extraArgs or [ ]);
  hasOwnScript = builtins.any (script: script != null) options.microvm.extraArgsScript.definitions;
  hasOwnDrives = isFirecracker && vm.firecracker.extraConfig.drives or drives != drives;

  # Those of microvm.nix, but with a cache that passes the guest's flushes on. Firecracker's default
  # drops them, so a power failure of the host would lose what the guest has synced.
  driveOf = id: path: readOnly: {
    drive_id = id;
    path_on_host = path;
    is_root_device = false;
    is_read_only = readOnly;
    io_engine = vm.firecracker.driveIoEngine;
    cache_type = "Writeback";
  };
  drives = [ (driveOf "store" "${vm.storeDisk}" true) ]
    ++ map (volume: driveOf volume.image volume.image volume.readOnly) vm.volumes;

  # With hotplugged memory, microvm.nix gives cloud-hypervisor hotplugMem in place of mem.
  baseMemory =
    if vm.hypervisor == "cloud-hypervisor" && vm.hotplugMem > 0 then vm.hotplugMem else vm.mem;

  facts = {
    version = 1;
    inherit (vm) hypervisor vcpu;
    inherit (cfg) complete;
    memory_mib = baseMemory + vm.hotplugMem;
    vsock_cid = if vm.vsock.cid == null then 0 else vm.vsock.cid;
    volumes = map (volume: {
      inherit (volume) image;
      size_mib = if volume.autoCreate then volume.size else 0;
      read_only = volume.readOnly;
      auto_create = volume.autoCreate;
      # microvm.nix tells only cloud-hypervisor the type.
      format = if vm.hypervisor == "cloud-hypervisor" then volume.imageType or "raw" else "raw";
    }) vm.volumes;
    shares = map (share: {
      inherit (share) tag source proto;
      read_only = share.readOnly || share.source == "/nix/store";
    }) vm.shares;
    interfaces = map (interface: { inherit (interface) id type mac; }) vm.interfaces;
    abilities = {
      console = hasConsole;
      live = isQemu && vm.socket != null && vm.shares == [ ] && vm.devices == [ ];
      # The script for kvmtool can only take memory away.
      balloon = vm.balloon && vm.socket != null && vm.hypervisor != "kvmtool";
      addresses = hasAddresses;
    };
  };
in
{
  options.blixard.guest = {
    enable = lib.mkOption {
      type = lib.types.bool;
      default = true;
      description = "Whether to prepare this guest for a blixard cluster.";
    };

    console = lib.mkOption {
      type = lib.types.bool;
      default = true;
      description = "Whether QEMU's serial line goes to `blixard vm console` instead of the standard input.";
    };

    addresses = lib.mkOption {
      type = lib.types.bool;
      default = config.systemd.network.enable;
      defaultText = lib.literalExpression "config.systemd.network.enable";
      description = "Whether a guest of QEMU takes the IP addresses and MACs of the VM's record.";
    };

    complete = lib.mkOption {
      type = lib.types.bool;
      default = ownArgs == [ ] && !hasOwnScript && !hasOwnDrives;
      defaultText = lib.literalMD "true, unless the hypervisor gets extra arguments or drives";
      description = ''
        Whether `microvm.volumes` and `microvm.shares` are all that the guest can write to.
        Otherwise the cluster assumes that the VM has local state.
      '';
    };
  };

  # This option takes one definition, which stays free for the guest's own script.
  options.microvm.extraArgsScript = lib.mkOption {
    apply = own:
      if !isQemu then own
      else lib.concatStringsSep " && " (lib.optional (own != null) "{ ${own}\n}"
        ++ [ "${incoming}" ] ++ lib.optional hasAddresses "${passAddresses}");
  };

  options.microvm.firecracker.extraConfig = lib.mkOption {
    apply = own: if isFirecracker then { inherit drives; } // own else own;
  };

  # cloud-hypervisor reboots a guest within its process, and connects to each virtiofsd again. But
  # that ends with its client, and microvm.nix starts no other.
  options.microvm.virtiofsd.package = lib.mkOption {
    apply = own:
      if !isEnabled || vm.hypervisor != "cloud-hypervisor" then own
      else host.writeShellScriptBin "virtiofsd" ''
        set -e
        while :; do ${lib.getExe own} "$@"; done
      '';
  };

  config = lib.mkMerge [
    (lib.mkIf isEnabled {
      microvm.declaredRunner = lib.mkDefault (vm.runner.${vm.hypervisor}.overrideAttrs (old: {
        buildCommand = old.buildCommand + ''
          mkdir -p $out/share/blixard
          printf '%s\n' ${lib.escapeShellArg (builtins.toJSON facts)} >$out/share/blixard/facts.json
        '';
      }));
    })

    (lib.mkIf isQemu {
      microvm.binScripts.blixard-incoming = "exec ${incoming}";
    })

    # With the i8042.nopnp of microvm.nix, a kernel with ACPI finds no keyboard, and misses ctrl-alt-del.
    (lib.mkIf isFirecracker {
      microvm.kernelParams = [ "i8042.nopnp=0" ];
    })

    (lib.mkIf hasConsole {
      assertions = [{
        assertion = builtins.length (builtins.filter (lib.hasInfix "console.sock") vm.qemu.extraArgs) == 1;
        message = "blixard.guest.console: remove the other console.sock from microvm.qemu.extraArgs";
      }];
      microvm.qemu.serialConsole = false;
      microvm.qemu.extraArgs = consoleArgs;
      # QEMU opens the log of the console by its path. That works for a pipe, not for the journal.
      # The reader ends with QEMU. The SIGTERM of a stop would cost the last lines of the guest.
      microvm.preStart = "exec 99> >(trap '' TERM && exec ${host.coreutils}/bin/cat)";
      microvm.kernelParams = [ (if pkgs.stdenv.hostPlatform.isAarch64 then "console=ttyAMA0" else "console=ttyS0") ];
    })

    (lib.mkIf hasAddresses {
      assertions = [{
        assertion = config.systemd.network.enable;
        message = "blixard.guest.addresses: set systemd.network.enable";
      }];
      boot.kernelModules = [ "qemu_fw_cfg" ];
      systemd.services.blixard-addresses = {
        description = "Addresses from the blixard cluster";
        wantedBy = [ "systemd-networkd.service" ];
        before = [ "systemd-networkd.service" ];
        after = [ "systemd-modules-load.service" ];
        unitConfig.DefaultDependencies = false;
        serviceConfig = {
          Type = "oneshot";
          RemainAfterExit = true;
          ExecStart = toString ([
            (pkgs.writeShellScript "blixard-networks" (builtins.readFile ./networks.sh))
            "/sys/firmware/qemu_fw_cfg/by_name/${fwCfgName}/raw"
            "/run/systemd/network"
          ] ++ map (interface: interface.mac) vm.interfaces);
        };
      };
    })
  ];
}
