/** The package beside others: the real apt and dpkg-query, on a system that consists of a list of packages. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { programs } from "#doctor/programs.ts";
import { architectures } from "#scripts/releasing/architectures.ts";
import { makeDebianPackage } from "#scripts/releasing/debian-package.ts";

const scratch = mkdtempSync(join(tmpdir(), "bramble-package-"));
const tree = join(scratch, "tree");
let deb: string;

beforeAll(async () => {
  const [architecture] = architectures;
  if (architecture === undefined) throw new Error("there is no architecture");
  const options = { architecture, executable: "/bin/true", version: "0.6.0", notices: "", sourceDateEpoch: 0 };
  deb = await makeDebianPackage({ ...options, compression: "gzip" }, scratch);
  execFileSync("dpkg-deb", ["--raw-extract", deb, tree]);
});
afterAll(() => rmSync(scratch, { recursive: true }));

function system(files: Readonly<Record<string, string>>): string {
  const root = mkdtempSync(join(scratch, "system-"));
  for (const [path, text] of Object.entries({ "etc/systemd/system/.keep": "", ...files })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  return root;
}

const entry = (name: string, status = "installed", more = "") =>
  `Package: ${name}\nStatus: install ok ${status}\nVersion: 99\nArchitecture: amd64\nMaintainer: -\nDescription: -\n${more}\n`;

const unbound = ["unbound-resolvconf.service.d", "unbound.service.d"];
const program = { "usr/sbin/unbound": "" };

it.each<[string, string, Record<string, string>, string[]]>([
  ["unbound is unpacked later", "", {}, unbound],
  ["unbound was unpacked first", entry("unbound", "unpacked"), program, unbound],
  ["unbound is the user's", entry("unbound"), program, []],
  ["the user's unbound is upgraded with it", entry("unbound", "unpacked", "Config-Version: 98\n"), program, []],
  ["the user has built an unbound", "", { "usr/local/sbin/unbound": "" }, []],
  ["haproxy was unpacked first", entry("haproxy", "unpacked"), program, ["haproxy.service.d"]],
  ["haproxy is the user's", entry("haproxy"), program, []],
])("keeps only new services off: %s", (_, status, files, keptOff) => {
  const root = system({ "var/lib/dpkg/status": status, ...files });
  const env = { ...process.env, DPKG_ROOT: root, DPKG_ADMINDIR: join(root, "var/lib/dpkg") };
  execFileSync(join(tree, "DEBIAN/preinst"), ["install"], { env });
  const units = join(root, "etc/systemd/system");
  expect(
    readdirSync(units)
      .filter((name) => existsSync(join(units, name, "bramble.conf")))
      .sort(),
  ).toEqual(keptOff);
});

it("keeps the programs that Bramble runs from an autoremove that ignores recommendations, as DietPi's", () => {
  const used = programs.map(({ debianPackage }) => debianPackage);
  const names = [...used, "docker-cli", "apparmor", "libc6", "libstdc++6", "libgcc-s1", "gitk"];
  const relations = execFileSync("dpkg-deb", ["--field", deb, "Depends", "Recommends", "Suggests"], {
    encoding: "utf8",
  });
  const root = system({
    "var/lib/dpkg/status": [entry("bramble", "installed", relations), ...names.map((name) => entry(name))].join(""),
    "var/lib/apt/extended_states": names
      .map((name) => `Package: ${name}\nArchitecture: amd64\nAuto-Installed: 1\n\n`)
      .join(""),
  });
  const settings = `Dir "${root}"; Dir::State::status "${root}/var/lib/dpkg/status"; Dir::Cache "${root}";
    Dir::Etc::parts "${tree}/etc/apt/apt.conf.d"; APT::Architecture "amd64";
    APT::AutoRemove::RecommendsImportant "false"; APT::AutoRemove::SuggestsImportant "false";\n`;
  writeFileSync(join(root, "apt.conf"), settings);
  const env = { ...process.env, APT_CONFIG: join(root, "apt.conf") };
  const plan = execFileSync("apt-get", ["--simulate", "autopurge"], { env, encoding: "utf8", stdio: "pipe" });
  expect(Array.from(plan.matchAll(/^Purg (\S+)/gm), ([, name]) => name)).toEqual(["gitk"]);
});

it.each([
  ["with its key", "other.asc", []],
  ["but not a key that a source of the user names", "bramble-keyring.asc", ["bramble-keyring.asc"]],
])("a purge removes install.sh's apt source, %s", (_, ownKey, kept) => {
  const apt = system({
    "keyrings/bramble-keyring.asc": "",
    "sources.list.d/bramble.sources": "# Written by Bramble's install.sh\n",
  });
  writeFileSync(join(apt, "sources.list.d/own.list"), `deb [signed-by=${apt}/keyrings/${ownKey}] file:/srv ./`);
  // Only this function runs, because the rest of the script would change this machine.
  const script = readFileSync(join(tree, "DEBIAN/postrm"), "utf8");
  const [remove = ""] = /^remove_apt_source\(\) \{.*?^\}$/ms.exec(script) ?? [];
  execFileSync("sh", ["-ec", `${remove.replaceAll("/etc/apt", apt)}\nremove_apt_source`]);
  expect(readdirSync(join(apt, "sources.list.d"))).toEqual(["own.list"]);
  expect(readdirSync(join(apt, "keyrings"))).toEqual(kept);
});
