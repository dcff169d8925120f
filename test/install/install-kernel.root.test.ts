/** `install.sh` with the real doctor, on a kernel that refuses NAT. Here dpkg installs nothing. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { messageOf } from "#lib/errors.ts";
import { runCommand, runLongCommand } from "#platform/host/run-command.ts";

const checkout = join(import.meta.dirname, "../..");
const place = mkdtempSync(join(tmpdir(), "bramble-install-kernel-"));
afterAll(() => rmSync(place, { recursive: true }));

function write(path: string, text: string): void {
  mkdirSync(dirname(join(place, path)), { recursive: true });
  writeFileSync(join(place, path), text, { mode: 0o755 });
}

beforeAll(async () => {
  const program = `exec "${process.execPath}" "${checkout}/src/daemon/main.ts" "$@" --data-dir "${place}/data"`;
  write("package/usr/lib/bramble/bramble", `#!/bin/sh\n[ "$1" = doctor ] || exit 0\n${program}\n`);
  write("package/DEBIAN/control", "Package: bramble\nVersion: 1.0.0\nArchitecture: all\n");
  write("programs/dpkg", "#!/bin/sh\nexit 1\n");
  write(
    "programs/nft",
    `#!/bin/sh
rules=$(cat)
case $rules in *masquerade*) echo 'Error: Could not process rule' >&2; exit 1 ;; esac
echo "$rules" | /usr/sbin/nft "$@"
`,
  );
  const pack = `chmod 755 package/DEBIAN
for arch in amd64 arm64; do dpkg-deb --nocheck --build package bramble_1.0.0_$arch.deb; done
sha256sum *.deb >SHA256SUMS`;
  await runCommand(["sh", "-ec", `cd "$0"\n${pack}`, place]);
});

function install(...args: readonly string[]): Promise<string> {
  const env = [`PATH=${place}/programs:${process.env["PATH"]}`, `DOCKER_HOST=unix://${place}/docker.sock`];
  const script = ["bash", `${checkout}/scripts/install.sh`, "--files", place, "--no-packages", ...args];
  return runLongCommand(["unshare", "--net", "env", ...env, ...script]).catch(messageOf);
}

it("stops before it changes anything, and names the kernel's option", async () => {
  expect(await install()).toMatch(
    /cannot run pods' networks: it lacks CONFIG_NFT_MASQ.*why: .*fix: .*Nothing was changed.*--any-kernel/s,
  );
});

it("goes on with --any-kernel", async () => {
  expect(await install("--any-kernel")).toMatch(/the package could not be installed|these packages are missing/);
});
