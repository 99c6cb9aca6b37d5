# SPDX-License-Identifier: Apache-2.0
# For Fedora: rpmbuild -bb --define "_sourcedir $PWD" packaging/rpm/libblixard.spec, with the archive that
# "git archive --prefix libblixard-0.5.0/ -o libblixard-0.5.0.tar.gz HEAD" makes.
Name:           libblixard
Version:        0.5.0
Release:        1%{?dist}
Summary:        Replicated store for daemons that agree with their peers
License:        Apache-2.0
Source0:        %{name}-%{version}.tar.gz

BuildRequires:  gcc, meson, ninja-build, pkgconf, systemd-rpm-macros
BuildRequires:  pkgconfig(raft), pkgconfig(libuv), pkgconfig(sqlite3), pkgconfig(jansson)
BuildRequires:  pkgconfig(openssl) >= 3.0, pkgconfig(libsystemd), pkgconfig(libmicrohttpd), pkgconfig(ncursesw)
BuildRequires:  pkgconfig(yaml-0.1), pkgconfig(ldns), pkgconfig(libmnl), pkgconfig(libcurl)
BuildRequires:  pkgconfig(libedit), pkgconfig(libarchive), pkgconfig(zlib)
Requires:       libmicrohttpd%{?_isa}
Recommends:     libcurl%{?_isa}

%description
libblixard makes a program a member of a small cluster. The members agree by Raft on a tree of paths
and values, and on which systemd service runs on which host.

%if 0%{?__isa_bits} == 64
%package sim
Summary:        Simulated blixard clusters for the tests of programs

%description sim
All functions of libblixard, and clusters in memory with virtual time and faults.
%endif

%package devel
Summary:        Headers and libraries to build programs with libblixard
Requires:       %{name}%{?_isa} = %{version}-%{release}
%if 0%{?__isa_bits} == 64
Requires:       %{name}-sim%{?_isa} = %{version}-%{release}
%endif

%description devel
Headers, libraries and pkg-config files of libblixard, libblixard-client and libblixard-sim.
libblixard-compat builds programs for release 0.0.

%package -n blixard
Summary:        Replicated store and service placement for small clusters
Requires:       %{name}%{?_isa} = %{version}-%{release}
Requires:       libarchive%{?_isa}
Recommends:     rsync >= 3.2.4

%description -n blixard
The command that creates, runs and operates a cluster, with its units.

%prep
%autosetup

%build
%meson -Dsim=auto -Dtests=false -Dbench=false -Dexamples=false -Dsystemdsystemunitdir=%{_unitdir}
%meson_build

%install
%meson_install
install -D -m 644 data/blixard.conf %{buildroot}%{_sysconfdir}/blixard.conf

%post -n blixard
systemd-sysusers %{_sysusersdir}/blixard.conf && systemd-tmpfiles --create %{_tmpfilesdir}/blixard.conf || :
%systemd_post blixard.service

%preun -n blixard
%systemd_preun blixard.service blixard-agentd.service blixard-agentd.socket blixard-data.socket blixard-exec.socket blixard-logs.socket blixard-programs.socket blixard-vm.socket

# Services of the cluster run on while the member is restarted.
%postun -n blixard
%systemd_postun_with_restart blixard-agentd.service blixard.service blixard-logs.socket

%files
%license LICENSE
%{_libdir}/libblixard.so.*
%{_libdir}/libblixard-client.so.*
%{_libdir}/libblixard-node.so.*
%{_libdir}/libblixard-core.so.*
%{_libdir}/libblixard-os.so.*
%{_libdir}/libblixard-placement.so.*
%{_libdir}/libblixard-systemd.so.*
%{_libdir}/libblixard-store.so.*
%{_libdir}/libblixard-migration.so.*
%{_libdir}/libblixard-service.so.*
%{_libdir}/libblixard-ops.so.*

%if 0%{?__isa_bits} == 64
%files sim
%license LICENSE
%{_libdir}/libblixard-sim.so.*
%endif

%files devel
%{_includedir}/blixard
%{_libdir}/libblixard*.so
%{_libdir}/libblixard*.a
%{_libdir}/pkgconfig/libblixard*.pc
%{_libdir}/cmake/blixard
%{_datadir}/blixard
%{_mandir}/man3/*

%files -n blixard
%doc README.md CHANGELOG.md
%config(noreplace) %{_sysconfdir}/blixard.conf
%{_bindir}/blixard
%{_bindir}/blixard-gate
%{_bindir}/blixard-guard
%{_sbindir}/blixard*
%{_mandir}/man[1578]/blixard*
%{_docdir}/blixard
%{_datadir}/bash-completion/completions/blixard
%{_datadir}/fish/vendor_completions.d/blixard.fish
%{_datadir}/zsh/site-functions/_blixard
%{_unitdir}/blixard*
%{_unitdir}/microvm@.service
%{_unitdir}/microvm-virtiofsd@.service
%{_unitdir}/sockets.target.wants/blixard-data.socket
%{_systemdgeneratordir}/blixard-generator
%{_systemdusergeneratordir}/blixard-generator
%config(noreplace) %{_sysconfdir}/needrestart/conf.d/blixard.conf
%{_sysusersdir}/blixard.conf
%{_tmpfilesdir}/blixard.conf
