{
  description = "Embeddable replicated store and service placement for small clusters";

  inputs.nixpkgs.url = "github:NixOS/nixpkgs/nixos-unstable";

  outputs = { self, nixpkgs }:
    let
      systems = [ "x86_64-linux" "aarch64-linux" ];
      forEach = f: nixpkgs.lib.genAttrs systems (system: f nixpkgs.legacyPackages.${system});
    in
    {
      overlays.default = final: _prev: {
        blixard = final.callPackage ./nix/package.nix { };
      };
      packages = forEach (pkgs: rec {
        blixard = pkgs.callPackage ./nix/package.nix { };
        default = blixard;
      });
      nixosModules.default = { pkgs, lib, ... }: {
        imports = [ ./nix/module.nix ];
        services.blixard.package = lib.mkDefault (pkgs.callPackage ./nix/package.nix { });
      };
      nixosModules.guest = ./nix/guest.nix;
      checks = forEach (pkgs: {
        cluster = pkgs.testers.runNixOSTest (import ./nix/test.nix self.nixosModules.default);
      });
      devShells = forEach (pkgs: {
        default = pkgs.mkShell {
          inputsFrom = [ self.packages.${pkgs.stdenv.hostPlatform.system}.default ];
          packages = [ pkgs.criterion pkgs.jq pkgs.sqlite ];
        };
      });
    };
}
