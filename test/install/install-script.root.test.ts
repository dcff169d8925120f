/** What `install.sh` refuses before it changes anything, run as it is; no release in these tests can be placed. */
import { execFile, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { z } from "zod";
import { engineVersions } from "#doctor/programs.ts";

const script = join(import.meta.dirname, "../../scripts/install.sh");
const addressSchema = z.object({ port: z.int() });
const scratch: string[] = [];
afterEach(() => {
  for (const directory of scratch.splice(0)) rmSync(directory, { recursive: true });
});

function directory(): string {
  const made = mkdtempSync(join(tmpdir(), "bramble-install-script-"));
  scratch.push(made);
  return made;
}

const install = (...args: string[]) => installWith(process.env, ...args);

function installWith(env: NodeJS.ProcessEnv, ...args: string[]): Promise<{ code: number; said: string }> {
  return new Promise((resolve) => {
    execFile("bash", [script, ...args], { timeout: 30_000, env }, (error, stdout, stderr) => {
      resolve({ code: typeof error?.code === "number" ? error.code : 0, said: stdout + stderr });
    });
  });
}

describe("install.sh", () => {
  it.each([
    [["--colour", "red"], "unknown argument '--colour'"],
    [["--join"], "--join needs a value"],
    [["--join", "10.0.0.1"], "--join needs --token: make one with 'bramble token create'"],
    [["--token", "BR1x"], "say where with --join ADDRESS"],
    [["--join", "10.0.0.1", "--token-file", "/nowhere"], "--token-file /nowhere has no token"],
    [["--join", "10.0.0.1", "--token-file", "/dev/null"], "--token-file /dev/null has no token"],
    [["--token", "BR1x", "--token-file", "-"], "use one of them"],
    [["--no-fleet", "--fleet", "home"], "--no-fleet cannot be combined"],
    [["--voter"], "the first board of a fleet always votes"],
    [["--wait", "soon"], "is not a number of seconds"],
    [["--url", "http://example.org/"], "is not https"],
    [["--registry-ca", "registry.home:5000"], "names no registry and file: use HOST=FILE"],
    [["--registry-ca", "../home=ca.crt"], "names no registry and file: use HOST=FILE"],
    [["--registry-ca", "registry.home:5000=/nowhere/ca.crt"], "/nowhere/ca.crt holds no certificate in PEM format"],
    [[], "there is no release beside"],
  ])("refuses %j and says what to do", async (args, message) => {
    const { code, said } = await install(...args);
    expect(said).toContain(message);
    expect(code).toBe(1);
  });

  it.each(["utf8", "utf16le"] as const)("finds the token in a file that Notepad saved as %s", async (encoding) => {
    const file = join(directory(), "token.txt");
    writeFileSync(file, `\uFEFFBR1${"0f".repeat(32)}::abcdef.0123456789abcdef\r\n`, encoding);
    const { said } = await install("--join", "10.0.0.1", "--token-file", file);
    expect(said).toContain("there is no release beside");
  });

  it("says which system to install where a 64-bit kernel runs a 32-bit one", async () => {
    const programs = directory();
    const place = (name: string, text: string) => writeFileSync(join(programs, name), text, { mode: 0o755 });
    place("uname", '#!/bin/sh\n[ "$1" = -s ] && echo Linux || echo aarch64\n');
    place("getconf", "#!/bin/sh\necho 32\n");
    const { code, said } = await installWith({ ...process.env, PATH: `${programs}:${process.env["PATH"]}` });
    expect(said).toContain("this is a 32-bit system");
    expect(code).toBe(1);
  });

  it("asks for no program that a checkout's own set-up forgets", () => {
    const needed = Array.from(readFileSync(script, "utf8").matchAll(/^need \S+ (\S+)$/gm), ([, name]) => name);
    const { stdout } = spawnSync(join(script, "../setup"), ["run", "--list"], { encoding: "utf8" });
    expect(needed).toContain("nftables");
    expect(stdout.split("\n")).toEqual(expect.arrayContaining(needed));
  });

  it.each(["install.sh", "setup"])("%s waits for another program that is installing packages", (name) => {
    const text = readFileSync(join(script, "..", name), "utf8");
    const [patiently] = /^patiently\(\) \{.*?^\}$/ms.exec(text) ?? [];
    const busy = 'echo "E: Could not get lock /var/lib/apt/lists/lock." >&2; return 100';
    const tries = [
      `update() { [ -e "$0/free" ] || { ${busy}; }; }`,
      'sleep() { touch "$0/free"; }',
      "patiently update && ! patiently false",
    ];
    const { status, stderr } = spawnSync("bash", ["-c", [patiently, ...tries].join("\n"), directory()], {
      encoding: "utf8",
    });
    expect({ status, stderr }).toEqual({
      status: 0,
      stderr: "another program is installing packages: waiting until it is done\n",
    });
  });

  it.each([
    ["adds its URL to apt's sources", "https://example.org/a@b", "", true],
    ["keeps a URL's password out of apt's sources", "https://farm:secret@example.org", "", false],
    ["leaves the user's own source of the release alone", "https://example.org", "keyrings/bramble-keyring.asc", false],
  ])("%s", (_, url, ownKey, isAdded) => {
    const apt = directory();
    mkdirSync(join(apt, "sources.list.d"));
    writeFileSync(join(apt, "sources.list.d/own.list"), `deb [signed-by=${apt}/${ownKey}] https://example.org ./`);
    const [addSource = ""] = /^add_apt_source\(\) \{.*?^\}$/ms.exec(readFileSync(script, "utf8")) ?? [];
    const helpers = 'note() { :; }; fetch_checked() { touch "$scratch/$1"; }';
    const lines = ["set -euo pipefail", helpers, addSource.replaceAll("/etc/apt", apt), "add_apt_source"];
    const env = { ...process.env, apt_url: url, scratch: apt };
    expect(spawnSync("bash", ["-c", lines.join("\n")], { env }).status).toBe(0);
    const written = ["sources.list.d/bramble.sources", "keyrings/bramble-keyring.asc"];
    expect(written.map((name) => existsSync(join(apt, name)))).toEqual([isAdded, isAdded]);
  });

  it.each([
    ["4.3.1+ds1-8", "0", "podman"],
    ["100:5.4.2-1", "1", "podman"],
    ["3.4.4+ds1-1ubuntu1", "1", "has 3.4.4: the board gets Docker, which takes more memory\ndocker"],
    ["(none)", "1", "has none: the board gets Docker, which takes more memory\ndocker"],
    ["3.4.4+ds1-1ubuntu1", "0", "has 3.4.4: use --engine docker"],
  ])("where apt has Podman %s, and BRAMBLE_OR_DOCKER is %s", (candidate, BRAMBLE_OR_DOCKER, ending) => {
    const [check = ""] = /^check_podman\(\) \{.*?^\}$/ms.exec(readFileSync(script, "utf8")) ?? [];
    const lines = [
      'set -euo pipefail; have() { [ "$1" != podman ]; }; note() { echo "$1"; }; stop() { echo "$1"; exit 1; }',
      `update_lists() { apt-cache() { printf 'podman:\\n  Installed: (none)\\n  Candidate: ${candidate}\\n'; }; }`,
      check,
      'check_podman; echo "$engine"',
    ];
    const env = { ...process.env, BRAMBLE_OR_DOCKER, engine: "podman", packages: "1" };
    const said = spawnSync("bash", ["-c", lines.join("\n")], { env, encoding: "utf8" }).stdout.trim();
    expect(said.replace("Bramble needs Podman 4.3 or newer, and this system ", "")).toBe(ending);
    expect(check).toContain(`oldest=${engineVersions.podman.oldest} `);
  });

  it("unpacks the release in /var/tmp, because /tmp may be in memory", async () => {
    const files = directory();
    writeFileSync(join(files, "SHA256SUMS"), "");
    const { said } = await installWith({ PATH: process.env["PATH"], SHELLOPTS: "xtrace" }, "--files", files);
    expect(said).toContain(`cp ${files}/SHA256SUMS /var/tmp/`);
  });

  it("shows how it is used", async () => {
    const { code, said } = await install("--help");
    expect(code).toBe(0);
    expect(said).toMatch(/--join ADDRESS +BRAMBLE_JOIN/);
  });

  it("runs and places nothing of a release that is not what its checksums say", async () => {
    const files = directory();
    const names = ["bramble_1.0.0_amd64.deb", "bramble_1.0.0_arm64.deb"];
    const digest = createHash("sha256").update("the real one").digest("hex");
    for (const name of names) writeFileSync(join(files, name), "another one");
    writeFileSync(join(files, "SHA256SUMS"), names.map((name) => `${digest}  ${name}\n`).join(""));
    const { code, said } = await install("--files", files);
    expect(said).toContain("is not what SHA256SUMS says: it was cut short or changed");
    // Headings are bold on terminals only.
    expect(said).toContain("▸ release\n");
    expect(code).toBe(1);
  });

  it("downloads a release, and holds it against the checksums that were named", async () => {
    const digest = createHash("sha256").update("the real one").digest("hex");
    const sums = ["amd64", "arm64"].map((name) => `${digest}  bramble_1.0.0_${name}.deb\n`).join("");
    const asked: string[] = [];
    const server = createServer(({ url = "" }, answer) => {
      asked.push(url);
      answer.end(url === "/release/SHA256SUMS" ? sums : "another one");
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = addressSchema.parse(server.address());
    const url = `http://127.0.0.1:${port}/release/`;
    const { code, said } = await install("--url", url, "--sums", createHash("sha256").update(sums).digest("hex"));
    server.close();
    expect(asked).toHaveLength(2);
    expect(said).toContain("is not what SHA256SUMS says: it was cut short or changed");
    expect(code).toBe(1);
  });

  it("does not believe checksums that are not the ones that were named", async () => {
    const files = directory();
    writeFileSync(join(files, "SHA256SUMS"), "");
    const { code, said } = await install("--files", files, "--sums", "0".repeat(64));
    expect(said).toContain("SHA256SUMS is not the one that --sums names");
    expect(code).toBe(1);
  });
});
