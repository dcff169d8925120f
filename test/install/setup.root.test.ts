/**
 * `scripts/setup` when it is repeated, killed, or run twice at once. It runs in a mount namespace with empty system
 * directories, and stand-ins for apt, npm and the build record their calls.
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { waitUntil } from "#test/lab/wait-until.ts";

const realPrograms =
  "bash sh cat chmod cp dirname find flock grep id ln mkdir mktemp mv readlink rm sed seq sha256sum sleep sort tail touch true";
const needs = `for_run() { need_build; need unbound unbound; need_tool kubectl kubectl trixie; }
for_check() { :; }`;
/** Each stops halfway if `HALT` has its name. */
const standIns = {
  "bin/apt-get": 'case "$*" in *unbound) cp "$HOME/bin/dpkg" "$HOME/bin/unbound"; halfway ;; esac',
  "bin/apt-cache": "",
  "bin/dpkg": "",
  "bin/systemctl": "",
  "bin/npm": `[ -z "$OFFLINE" ] || exit 1
    [ ! -d node_modules/.bin ] || exit 0
    mkdir node_modules/.bin; halfway; cp "$HOME/node" node_modules/.bin`,
  node: "rm -rf dist/dashboard; halfway; mkdir -p dist/dashboard; touch dist/dashboard/index.html",
  "checkout/scripts/unpack-debian": `[ ! -e "$2" ]; mkdir -p "$2/usr/bin"; halfway; cp "$0" "$2/usr/bin/kubectl"`,
};
const prelude = `#!/bin/sh -e
name=\${0##*/}
echo "$name $*" >>"$HOME/calls"
halfway() { if [ "$HALT" = "$name" ]; then echo halted >&3; sleep 600; fi; }
`;
const enter = `for place in /usr/sbin /var/lib /run; do mount --no-mtab --bind "$HOME$place" $place; done
  PATH=$HOME/bin exec "$@" 3>&2`;
const setup = "checkout/scripts/setup";
const policy = "/usr/sbin/policy-rc.d";

let home = "";
const at = (path: string) => join(home, path);

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "bramble-setup-"));
  for (const path of ["usr/sbin", "var/lib", "run/systemd/system"]) mkdirSync(at(path), { recursive: true });
  for (const [path, text] of Object.entries(standIns)) write(path, prelude + text);
  for (const path of ["package.json", "package-lock.json", "src/main.ts"]) write(`checkout/${path}`, "");
  write("checkout/scripts/needs.sh", needs);
  for (const name of ["setup", "arguments.sh"])
    cpSync(join(import.meta.dirname, "../../scripts", name), at(`checkout/scripts/${name}`));
  execFileSync("bash", ["-c", `ln -s $(type -P ${realPrograms}) bin`], { cwd: home });
  return () => rmSync(home, { recursive: true });
});

function write(path: string, text: string): void {
  mkdirSync(dirname(at(path)), { recursive: true });
  writeFileSync(at(path), text, { mode: 0o755 });
}

function start(command: readonly string[], env: NodeJS.ProcessEnv = {}) {
  write("calls", "");
  const child = spawn("unshare", ["--mount", "sh", "-ec", enter, "sh", ...command], {
    cwd: home,
    env: { PATH: process.env["PATH"], HOME: home, TMPDIR: home, ...env },
    stdio: ["ignore", "ignore", "pipe"],
    detached: true,
  });
  let said = "";
  child.stderr.on("data", (chunk) => {
    said += chunk;
  });
  const closed = once(child, "close");
  async function kill(): Promise<void> {
    if (child.pid !== undefined && (child.exitCode ?? child.signalCode) === null) process.kill(-child.pid, "SIGKILL");
    await closed;
  }
  onTestFinished(kill);
  return {
    kill,
    says: (text: string) => waitUntil(`setup says '${text}'`, 60_000, async () => said.includes(text)),
    end: () => closed.then(([status]) => ({ status, said, calls: readFileSync(at("calls"), "utf8") })),
  };
}

async function haltIn(program: string) {
  const halted = start([setup], { HALT: program });
  await halted.says("halted");
  return halted;
}

async function expectSetUp(): Promise<void> {
  expect(readdirSync(at("checkout/.tools"))).toEqual(["kubectl", "kubectl-trixie"]);
  expect(readdirSync(at("checkout/dist/dashboard"))).toEqual(["index.html"]);
  expect([...readdirSync(at("usr/sbin")), ...readdirSync(at("var/lib"))]).toEqual([]);
  expect(await start([setup]).end()).toEqual({ status: 0, said: "", calls: "" });
}

it("switches off the servers that it installs, and does nothing the second time", async () => {
  expect((await start([setup]).end()).calls).toContain("systemctl disable --quiet --now unbound");
  await expectSetUp();
});

it("replaces a tool that came from another suite", async () => {
  write("checkout/.tools/kubectl", "of Debian 12");
  expect((await start([setup]).end()).calls).toContain("unpack-debian trixie");
  expect(readFileSync(at("checkout/.tools/kubectl"), "utf8")).not.toBe("of Debian 12");
  await expectSetUp();
});

it("builds again when a source, the build or the version has changed", async () => {
  const onlyBuilt = { status: 0, calls: "node scripts/build.ts\n" };
  await start([setup]).end();
  appendFileSync(at("checkout/src/main.ts"), "changed");
  expect(await start([setup, "check"]).end()).toMatchObject({ status: 0, calls: "" });
  expect(await start([setup]).end()).toMatchObject(onlyBuilt);
  rmSync(at("checkout/dist/dashboard/index.html"));
  expect(await start([setup]).end()).toMatchObject(onlyBuilt);
  expect(await start([setup], { BRAMBLE_BUILD_VERSION: "9.0.0" }).end()).toMatchObject(onlyBuilt);
});

it.each(["apt-get", "unpack-debian", "npm", "node"])(
  "says that it waits for a setup that is in %s, and finishes the work when that is killed",
  async (program) => {
    const first = await haltIn(program);
    const second = start([setup]);
    await second.says("waiting until it is done");
    await first.kill();
    expect(await second.end()).toMatchObject({ status: 0, calls: expect.stringContaining(`${program} `) });
    await expectSetUp();
  },
);

it("forbids no server once it is killed, and the next setup configures the unpacked packages", async () => {
  const first = await haltIn("apt-get");
  expect((await start([policy, "ssh", "start"]).end()).status).toBe(101);
  await first.kill();
  // The kernel may close the killed processes' pipe before their lock.
  await start(["flock", "/run/bramble-setup.lock", "true"]).end();
  expect((await start([policy, "ssh", "start"]).end()).status).toBe(0);
  const { said, calls } = await start([setup]).end();
  expect(calls).toMatch(/dpkg --configure -a.*--fix-broken/s);
  expect(said).toContain("unless you use it, run 'systemctl disable --now unbound'");
});

it("leaves the owner's policy alone", async () => {
  write(policy, "exit 101");
  expect((await start([setup]).end()).status).toBe(0);
  expect(readFileSync(at(policy), "utf8")).toBe("exit 101");
});

it("keeps the Node packages while npm fails by itself", async () => {
  await start([setup]).end();
  write("checkout/package.json", "changed");
  const failed = { status: 1, said: expect.stringContaining("could not install the Node packages") };
  expect(await start([setup], { OFFLINE: "1" }).end()).toMatchObject(failed);
  expect(await start([setup], { OFFLINE: "1" }).end()).toMatchObject(failed);
  expect(existsSync(at("checkout/node_modules/.bin/node"))).toBe(true);
});
