{ lib, stdenv, coreutils, meson, ninja, pkg-config, raft-cowsql, libuv, sqlite, jansson, openssl, systemdLibs
, curl, libarchive, zlib, libmnl, libmicrohttpd, ldns, libyaml, ncurses, libedit }:

stdenv.mkDerivation {
  pname = "blixard";
  version = lib.head (builtins.match ".*version: '([0-9.]+)'.*" (builtins.readFile ../meson.build));

  src = lib.fileset.toSource {
    root = ../.;
    fileset = lib.fileset.gitTracked ../.;
  };

  nativeBuildInputs = [ meson ninja pkg-config ];
  buildInputs = [ curl libarchive zlib libmicrohttpd ldns libyaml ncurses libedit ];
  # The .pc files name them, so programs that link the library need them, too.
  propagatedBuildInputs = [ raft-cowsql libuv sqlite jansson openssl systemdLibs libmnl ];

  # The tests need Criterion and hosts of their own: nix/test.nix tests the package.
  mesonFlags = [ "-Dsim=auto" "-Dtests=false" "-Dbench=false" "-Dexamples=false" ];

  postPatch = ''
    substituteInPlace data/blixard-generator \
      --replace-fail PATH=/usr/bin:/bin PATH=${lib.makeBinPath [ coreutils ]}
  '';

  # NixOS would merge it with the unit of microvm.nix.
  postInstall = "rm $out/lib/systemd/system/microvm{,-virtiofsd}@.service";

  meta = {
    description = "Embeddable replicated store and service placement for small clusters";
    license = lib.licenses.asl20;
    mainProgram = "blixard";
    platforms = lib.platforms.linux;
  };
}
