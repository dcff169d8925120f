/** Packs an executable for Debian and its kin: the service, a configuration to edit, and what the licences ask for. */
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { unmanagedLinks } from "#doctor/checks/neighbours.ts";
import type { Architecture } from "./architectures.ts";
import { type Compression, formatDebianArchive, type PackedFile } from "./debian-archive.ts";
import { manPages } from "./man-pages.ts";

const root = join(import.meta.dirname, "../..");

export interface PackageOptions {
  readonly architecture: Architecture;
  readonly executable: string;
  readonly version: string;
  /** The licences of what is in the executable. */
  readonly notices: string;
  readonly compression: Compression;
  /** Seconds since 1970: no file in the package is younger, so that the same commit gives the same package. */
  readonly sourceDateEpoch: number;
}

/** Writes the package into `out`, and returns its path. */
export async function makeDebianPackage(options: PackageOptions, out: string): Promise<string> {
  const { architecture, version, compression, sourceDateEpoch } = options;
  const installed = installedFiles(options);
  // Enabled by the package itself, because nobody has a reason to disable it.
  const podsLink = {
    path: "lib/systemd/system/docker.service.wants/bramble-pods.service",
    target: "../bramble-pods.service",
  };
  const kilobytes = installed.reduce((sum, { content }) => sum + Math.ceil(content.length / 1024), 0);
  const control = [
    file("control", controlOf(options, kilobytes)),
    file("conffiles", "/etc/bramble/config.yaml\n"),
    file("md5sums", installed.map(({ path, content }) => `${md5(content)}  ${path}\n`).join("")),
    ...["preinst", "postinst", "prerm", "postrm"].map((name) => file(name, read(`packaging/debian/${name}`), 0o755)),
  ];
  const path = join(out, `bramble_${version}_${architecture.debian}.deb`);
  const data = [...installed, podsLink];
  writeFileSync(path, await formatDebianArchive({ control, data, compression, time: sourceDateEpoch }));
  return path;
}

function installedFiles({ executable, version, notices, sourceDateEpoch }: PackageOptions): readonly PackedFile[] {
  const pages = [...manPages(version, new Date(sourceDateEpoch * 1_000))];
  return [
    file("usr/bin/bramble", read("packaging/starter"), 0o755),
    file("usr/lib/bramble/version", `${version}\n`),
    file("usr/lib/bramble/bramble", readFileSync(executable), 0o755),
    file("lib/systemd/system/bramble.service", read("packaging/bramble.service")),
    file("lib/systemd/system/bramble-pods.service", read("packaging/bramble-pods.service")),
    file("etc/bramble/config.yaml", read("config/bramble.yaml")),
    // No conffile, so that it goes as soon as the package is removed.
    file("etc/apt/apt.conf.d/50bramble", read("packaging/debian/apt.conf")),
    file(`usr/lib/NetworkManager/conf.d/${unmanagedLinks.name}`, unmanagedLinks.text),
    file("usr/share/doc/bramble/copyright", read("packaging/debian/copyright")),
    file("usr/share/doc/bramble/NOTICES.gz", gzipSync(notices, { level: 9 })),
    ...pages.map(([name, page]) => file(`usr/share/man/man1/${name}.gz`, gzipSync(page, { level: 9 }))),
  ];
}

function file(path: string, content: string | Buffer, mode = 0o644): PackedFile {
  return { path, content: typeof content === "string" ? Buffer.from(content) : content, mode };
}

function read(path: string): Buffer {
  return readFileSync(join(root, path));
}

/** Policy's limit for a line of the synopsis is 80 characters. */
function controlOf({ architecture, version }: PackageOptions, installedKilobytes: number): string {
  return `Package: bramble
Version: ${version}
Architecture: ${architecture.debian}
Maintainer: The Bramble developers <bramble@localhost>
Installed-Size: ${installedKilobytes}
Depends: libc6 (>= 2.28), libstdc++6 (>= 9), libgcc-s1, iproute2, wireguard-tools, nftables, util-linux, procps
Recommends: docker-cli | docker.io | docker-ce-cli | moby-cli | podman, docker.io | docker-ce | moby-engine | podman, iptables, conntrack, iputils-arping, unbound
Suggests: haproxy, lego, git, kustomize, openssh-client, restic, nfs-common, iw, wireguard-go, kubernetes-client
Section: admin
Priority: optional
Description: orchestrator for small fleets of boards that speaks the Kubernetes API
 Runs containers on a fleet of Raspberry Pis and their kin, from one to a few
 hundred, whose links drop and whose power is cut. kubectl works with it
 unmodified; there is no external database and no external broker.
 .
 This one executable is a board's agent, a voter of the fleet, and the command
 line.
`;
}

function md5(content: Buffer): string {
  return createHash("md5").update(content).digest("hex");
}
