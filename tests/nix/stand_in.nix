# Evaluates one module of nix/ without nixpkgs. given is JSON with the values of other modules and of
# the user. Types and priorities are not checked; nix/eval.nix does that with the real library.
{ module, given, select }:
with builtins;
let
  lib = rec {
    mkOption = option: option // { isOption = true; };
    mkEnableOption = _: mkOption { default = false; };
    mkIf = condition: value: if condition then value else null;
    mkMerge = foldl' merge null;
    mkDefault = value: value;
    mkForce = value: { forced = value; };
    optional = condition: value: if condition then [ value ] else [ ];
    concatStrings = concatStringsSep "";
    concatMapStrings = f: list: concatStrings (map f list);
    mapAttrsToList = f: set: attrValues (mapAttrs f set);
    hasInfix = part: string: replaceStrings [ part ] [ "" ] string != string;
    escapeShellArg = string: "'${replaceStrings [ "'" ] [ "'\\''" ] string}'";
    toInt = fromJSON;
    getExe = package: package;
    inherit (builtins) concatStringsSep isBool;
  };
  pkgs = {
    writeShellScript = name: _: "/store/${name}";
    writeShellScriptBin = _: script: { inherit script; };
    coreutils = "/store/coreutils";
    gnused = "/store/gnused";
    stdenv.hostPlatform.isAarch64 = false;
  };

  merge = a: b:
    if b == null then a
    else if isList a && isList b then a ++ b
    else if isAttrs a && isAttrs b then a // mapAttrs (name: merge (a.${name} or null)) b
    else b;
  # A value that is given replaces the default, and passes through the option's apply.
  complete = options: values:
    if options ? isOption then (options.apply or (value: value)) (if values != null then values else options.default or null)
    else let set = if values == null then { } else values;
    in set // mapAttrs (name: option: complete option (set.${name} or null)) options;

  values = merge (fromJSON given) {
    microvm.vmHostPackages = pkgs;
    microvm.runner.${(fromJSON given).microvm.hypervisor or "qemu"}.overrideAttrs = f: f { buildCommand = ""; };
    environment.etc."blixard.conf".source = "/etc/blixard.conf";
  };
  evaluate = defined:
    let
      result = import module {
        inherit config lib pkgs;
        options.microvm.extraArgsScript.definitions = [ (values.microvm.extraArgsScript or null) ];
      };
      config = complete result.options (merge defined values);
    in
    { inherit config; defined = result.config; };
  # The module reads some of what it defines, so its definitions go into a second evaluation.
  first = evaluate null;
  second = evaluate first.defined;
in
map (foldl' (set: name: set.${name} or null) { inherit (second) config defined; }) (fromJSON select)
