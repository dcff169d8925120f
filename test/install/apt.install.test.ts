/** Fresh Debian systems install and upgrade a real release with apt, from a web server on the loopback interface. */
import { once } from "node:events";
import { createReadStream, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { writeAptRepository } from "#scripts/releasing/apt-repository.ts";
import { architectures } from "#scripts/releasing/architectures.ts";
import { makeDebianPackage } from "#scripts/releasing/debian-package.ts";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { aptKey, useAptKey } from "./apt-key.ts";

const scratch = mkdtempSync(join(tmpdir(), "bramble-apt-"));
const first = join(scratch, "first");
const later = mkdtempSync(join(scratch, "later-"));
/** The directory that the web server has now. */
let served = first;
const server = createServer(({ url = "" }, response) => {
  const file = createReadStream(join(served, basename(decodeURIComponent(url))));
  file.on("error", () => response.writeHead(404).end()).pipe(response);
});
let dropKey: () => Promise<void>;

beforeAll(async () => {
  dropKey = await useAptKey(scratch);
  const release = [join(import.meta.dirname, "../../scripts/release"), "--arch", process.arch, "--out", first];
  const env = { ...process.env, BRAMBLE_BUILD_VERSION: "9.0.0" };
  await runTool([...release, "--compression", "gzip", "--no-figures", "--apt-key", aptKey], { env });
  await once(server.listen(0, "127.0.0.1"), "listening");
});
afterAll(async () => {
  server.close();
  await dropKey();
  rmSync(scratch, { recursive: true });
});

/** Publishes the same executable as a later package. apt ignores an index that is not newer than the one it has. */
async function publishLaterVersion(): Promise<void> {
  const architecture =
    architectures.find(({ name }) => name === process.arch) ?? expect.fail("no release for this machine");
  const executable = join(first, `bramble-linux-${process.arch}`);
  const options = { architecture, executable, version: "9.0.1", notices: "", sourceDateEpoch: 0 };
  if (readdirSync(later).length === 0) await makeDebianPackage({ ...options, compression: "gzip" }, later);
  await writeAptRepository(later, aptKey);
  served = later;
}

/** Makes a system that has only Debian's essential packages and curl. It shares the machine's network, for Debian's mirror. */
async function makeSystem(suite: string): Promise<(line: string) => Promise<string>> {
  served = first;
  const root = mkdtempSync(join(scratch, suite));
  await runTool(["mmdebstrap", "--quiet", "--variant=minbase", "--include=ca-certificates,curl", suite, root]);
  const enter = ["systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--pipe", "--directory", root];
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  return (line) => runTool([...enter, "env", "DEBIAN_FRONTEND=noninteractive", `url=${url}`, "sh", "-ec", line]);
}

async function expectUpgrade(run: (line: string) => Promise<string>): Promise<void> {
  expect(await run("bramble version")).toBe("bramble 9.0.0\n");
  await publishLaterVersion();
  await run("apt-get update --error-on=any; apt-get upgrade -y");
  expect(await run("cat /usr/lib/bramble/version")).toBe("9.0.1\n");
}

it.each([
  ["12", "bookworm"],
  ["13", "trixie"],
])("Debian %s installs the package from the repository, and upgrades it", async (_, suite) => {
  const run = await makeSystem(suite);
  await run(`curl -fsSLo /etc/apt/keyrings/bramble-keyring.asc "$url"bramble-keyring.asc
    echo "deb [signed-by=/etc/apt/keyrings/bramble-keyring.asc] $url ./" >/etc/apt/sources.list.d/bramble.list
    apt-get update --error-on=any
    apt-get install -y --no-install-recommends bramble`);
  expect(await run("zcat /usr/share/man/man1/bramble-join.1.gz")).toContain(".TH BRAMBLE-JOIN 1");
  await expectUpgrade(run);
});

it("install.sh adds the repository that it installs from, and a purge removes it", async () => {
  const run = await makeSystem("bookworm");
  const [sums] = (await runTool(["sha256sum", join(first, "SHA256SUMS")])).split(" ");
  await run(`curl -fsSO "$url"install.sh
    bash install.sh --url "$url" --sums ${sums} --any-kernel --name b1`);
  await expectUpgrade(run);
  expect(await run("apt-get purge -y -qq bramble >/dev/null; find /etc/apt -name '*bramble*'")).toBe("");
});
