/** `bramble upgrade` and `bramble reboot` with real files and an API server in this process, whose boards agree to everything. */

import { once } from "node:events";
import {
  appendFileSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { uploadFile } from "#capabilities/images/linux/upload-file.ts";
import { applyKeyChanges } from "#capabilities/upgrades/board/follow-keys.ts";
import { upgradeAnnotation } from "#capabilities/upgrades/contract/board-report.ts";
import { readKeptKeys } from "#capabilities/upgrades/linux/kept-keys.ts";
import { readPublicKey, readSecretKey, writeNewKey } from "#capabilities/upgrades/linux/key-files.ts";
import { writeReleaseLists } from "#capabilities/upgrades/linux/list-release.ts";
import { openRelease } from "#capabilities/upgrades/linux/open-release.ts";
import { ensureOwnerKey } from "#capabilities/upgrades/linux/owner-key.ts";
import { saveTrustedKeys, signKeyList } from "#capabilities/upgrades/linux/trusted-keys.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { installPackagedRelease } from "#test/support/packaged-release.ts";

const group = "/apis/bramble.io/v1";
let fleet: TestApi;
let folder: string;
const at = (name: string) => join(folder, name);
const program = "release/bramble-linux-arm64";

async function passChecks(): Promise<void> {
  const { status, body } = await fleet.get(`${group}/upgrades/check`);
  if (status !== 200) return;
  const boards = [{ name: "shed", stage: "all", state: "Waiting", from: "1.0.0" }];
  const passed = { phase: "Complete", message: "the checks have passed", observedGeneration: 1, boards };
  await fleet.send("PUT", `${group}/upgrades/check/status`, { ...body, status: passed });
}

function bramble(line: string | readonly string[], nowMs = Date.now()) {
  const connect = async () => connectionTo(fleet.api.asTransport(administrator));
  const actions = {
    connect,
    openRelease: openRelease.bind(undefined, uploadFile),
    ensureOwnerKey,
    readPublicKey,
    signKeyList,
    keepKeys: saveTrustedKeys,
  };
  return brambleCommand(line, { actions, nowMs, meanwhile: passChecks });
}

const sign = async (key = "farm.key") =>
  writeReleaseLists(at("release"), { version: "1.1.0", key: await readSecretKey(at(key)) });

beforeEach(async () => {
  fleet = await TestApi.open();
  folder = mkdtempSync(join(tmpdir(), "bramble-upgrade-"));
  await fleet.send("POST", "/api/v1/nodes", {
    metadata: { name: "shed" },
    status: { nodeInfo: { architecture: "arm64" } },
  });
  for (const name of ["farm", "other"]) await writeNewKey(at(`${name}.key`), at(`${name}.pub`));
  mkdirSync(at("release"));
  for (const name of [program, "release/bramble-linux-x64"]) writeFileSync(at(name), name.repeat(100));
  await sign();
  expect(await bramble(`upgrade trust ${at("farm.pub")}`)).toMatchObject({ code: 0 });
});
afterEach(() => rmSync(folder, { recursive: true }));

describe("bramble upgrade --to", () => {
  const upgrades = async () => (await fleet.get(`${group}/upgrades`)).body.items;

  it.each(["release", "release/release.json", program])(
    "--dry-run of %s shows the plan, and leaves nothing",
    async (to) => {
      rmSync(at("release/bramble-linux-x64"));
      const { code, out } = await bramble(`upgrade --to ${at(to)} --dry-run`);
      expect([code, await upgrades()]).toEqual([0, []]);
      expect(out).toMatch(/shed +all +1.0.0 +upgrade\n.*the fleet gets bramble-linux-arm64 \([^)]*\), and/s);
    },
  );

  it.each<[string, () => unknown, string]>([
    ["no signature", () => rmSync(at("release/release.json.minisig")), "the release is not signed"],
    ["no list", () => rmSync(at("release/release.json")), "so this is no signed release"],
    ["another key", () => sign("other.key"), "only these are trusted"],
    [
      "a changed list",
      () => appendFileSync(at("release/release.json"), " "),
      "was changed or cut short after it was signed",
    ],
    ["a huge list", () => truncateSync(at("release/release.json"), 2 ** 30), "it is not part of a release"],
    [
      "a changed file",
      () => writeFileSync(at(program), "x", { flag: "r+" }),
      "was changed after the release was signed",
    ],
    ["a short file", () => truncateSync(at(program), 10), "is cut short, with 10 of 2700 bytes"],
    ["a long file", () => appendFileSync(at(program), "x"), "has more than the 2700 bytes"],
    ["a missing file", () => rmSync(at(program)), "bramble-linux-arm64 is missing"],
    ["no directory", () => rmSync(at("release"), { recursive: true }), "does not exist"],
    ["a fleet without keys", () => fleet.send("DELETE", `${group}/releasetrusts/fleet`), "the fleet trusts no key yet"],
  ])("refuses %s", async (_, damage, cause) => {
    await damage();
    expect(await bramble(`upgrade --to ${at("release")}`)).toMatchObject({
      code: 1,
      err: expect.stringContaining(cause),
    });
    expect(await upgrades()).toEqual([]);
  });

  it.each([
    ["", Date.now() + 400 * 86_400_000, "expired at"],
    ["", 0, "this machine's clock says 1970"],
    ["--system", Date.now(), "lists no system"],
    ["--boards site=barn", Date.now(), "no board has these labels"],
    ["--skip shed,attic", Date.now(), "there is no board attic"],
    ["--policy nights", Date.now(), "there is no RolloutPolicy nights"],
  ])("refuses '%s' at the time %i", async (flags, nowMs, cause) => {
    expect((await bramble(`upgrade --to ${at("release")} ${flags}`, nowMs)).err).toContain(cause);
  });

  it("refuses a second upgrade until the first is cancelled", async () => {
    await fleet.send("POST", `${group}/upgrades`, {
      metadata: { name: "fleet" },
      spec: { version: "1.0.5", list: "{}", signature: "s" },
    });
    const line = `upgrade --to ${at("release")} --dry-run`;
    expect((await bramble(line)).err).toContain("the upgrade to 1.0.5 is under way");
    expect((await bramble("upgrade resume")).err).toContain("neither paused nor stopped");
    await bramble("upgrade pause");
    expect(await upgrades()).toMatchObject([{ spec: { paused: true } }]);
    await bramble("upgrade cancel");
    expect(await bramble(line)).toMatchObject({ code: 0 });
  });

  it("reads a release from a web server, and names what is wrong with it without the password", async () => {
    await using server = createServer(({ url = "", headers }, response) => {
      response.statusCode = headers.authorization !== `Basic ${btoa("me:p%")}` ? 401 : existsSync(at(url)) ? 200 : 404;
      response.setHeader("connection", "close").end(response.statusCode === 200 ? readFileSync(at(url)) : "");
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    expect(await bramble(`upgrade --to http://me:p%@${host}/release/release.json --dry-run`)).toMatchObject({
      code: 0,
    });
    truncateSync(at(program), 10);
    expect((await bramble(`upgrade --to http://me:p%@${host}/release`)).err).toContain(
      `http://${host}/${program} is cut short`,
    );
    expect((await bramble(`upgrade --to http://${host}/release`)).err).toContain("the status 401");
  });
});

describe("bramble upgrade, from the npm package", () => {
  beforeEach(() => void vi.stubEnv("HOME", folder));
  afterEach(() => void vi.unstubAllEnvs());

  it("signs with the owner's key, which an existing fleet trusts only when its administrator says so", async () => {
    expect((await bramble("upgrade --dry-run")).err).toContain("carries no release for boards");
    await installPackagedRelease(folder, "1.2.0");
    expect((await bramble("upgrade --dry-run")).err).toContain("copy it from the laptop that made the fleet");
    expect((await bramble("upgrade trust")).err).toContain("the fleet has keys already");
    expect((await bramble("upgrade --dry-run")).err).toContain("the fleet does not trust your key");

    expect(await bramble(`upgrade trust --sign-with ${at("farm.key")}`)).toMatchObject({ code: 0 });
    expect((await bramble("upgrade --dry-run")).out).toMatch(/Release 1.2.0.*the fleet gets bramble-linux-arm64/s);
    expect(await bramble(`upgrade --to ${at("release")} --dry-run`)).toMatchObject({ code: 0 });
    expect(statSync(at(".kube/bramble.key")).mode & 0o777).toBe(0o600);
    expect((await readPublicKey(at(".kube/bramble.pub"))).text).toBe((await ensureOwnerKey()).text);
  });

  it("advises a copy of the key that it has made", async () => {
    expect((await bramble(`upgrade trust --sign-with ${at("farm.key")}`)).out).toContain("Keep a copy of it");
  });

  it("refuses a user who may not upgrade before it asks for the owner's key", async () => {
    await installPackagedRelease(folder, "1.2.0");
    const api = accountTransport(fleet.api, { namespace: "default", name: "default" });
    const actions = { connect: async () => connectionTo(api), openRelease: openRelease.bind(undefined, uploadFile) };
    expect((await brambleCommand("upgrade", { actions })).err).toContain('"fleet" is forbidden');
  });

  it("ends the guide's steps after a lost key, although boards still report that key", async () => {
    const annotations = { [upgradeAnnotation]: JSON.stringify({ keys: [(await readPublicKey(at("farm.pub"))).text] }) };
    await fleet.send("POST", "/api/v1/nodes", { metadata: { name: "gate", annotations } });
    await fleet.send("DELETE", `${group}/releasetrusts/fleet`);
    await bramble("upgrade trust");
    const guide = readFileSync(join(import.meta.dirname, "../../../docs/guides/upgrading.md"), "utf8");
    const [, line = ""] = /^bramble (.+?) +# after the last board$/m.exec(guide) ?? [];
    expect(await bramble(line.replace("~", folder))).toMatchObject({ code: 0 });
  });

  it("asks for a release with --system", async () => {
    await installPackagedRelease(folder, "1.2.0");
    await bramble(`upgrade trust --sign-with ${at("farm.key")}`);
    expect((await bramble("upgrade --system")).err).toContain("this package has no system");
  });

  it("neither drops nor takes over a key that only a board knows", async () => {
    await fleet.send("DELETE", `${group}/releasetrusts/fleet`);
    const keys = [(await readPublicKey(at("farm.pub"))).text];
    const annotations = { [upgradeAnnotation]: JSON.stringify({ keys }) };
    await fleet.send("POST", "/api/v1/nodes", { metadata: { name: "gate", annotations } });
    const signing = `--sign-with ${at("farm.key")}`;
    expect((await bramble(`upgrade trust ${signing}`)).err).toContain("gate trusts a key that the fleet does not list");
    expect((await fleet.get(`${group}/releasetrusts/fleet`)).status).toBe(404);

    await bramble(`upgrade trust ${at("farm.pub")} ${at(".kube/bramble.pub")} ${signing}`);
    const { spec } = (await fleet.get(`${group}/releasetrusts/fleet`)).body;
    expect(applyKeyChanges({ serial: 0, keys }, spec)?.keys).toEqual([...keys, (await ensureOwnerKey()).text]);
  });

  it("keeps a copied secret key, and replaces the public file of an earlier one", async () => {
    await ensureOwnerKey();
    copyFileSync(at("other.key"), at(".kube/bramble.key"));
    expect((await ensureOwnerKey()).text).toBe((await readPublicKey(at("other.pub"))).text);
    expect(readFileSync(at(".kube/bramble.pub"), "utf8")).toBe(readFileSync(at("other.pub"), "utf8"));
  });

  it("takes the executable out of its Debian package, and names a package that is cut short", async () => {
    const directory = await installPackagedRelease(folder, "1.2.0");
    const { text } = await ensureOwnerKey();
    await using release = await openRelease(uploadFile, { dataDir: folder }, undefined, new AbortController().signal);
    const programs = release.verify([text]).files.filter(({ kind }) => kind === "program");
    const check = () => Promise.all(programs.map((file) => release.check(file, () => {})));
    await expect(check()).resolves.toHaveLength(1);
    const deb = join(directory, "bramble_1.2.0_arm64.deb");
    truncateSync(deb, statSync(deb).size - 20);
    await expect(check()).rejects.toThrow(/^\S+_arm64.deb is damaged \(.*\): install bramble again with npm$/);
  });
});

describe("bramble upgrade trust", () => {
  it("changes the keys only with a signature that boards will take", async () => {
    const line = `upgrade trust ${at("other.pub")}`;
    const trust = async () => (await fleet.get(`${group}/releasetrusts/fleet`)).body.spec;
    const first = applyKeyChanges(undefined, await trust());
    expect((await bramble(line)).err).toContain("the fleet has keys already");
    expect((await bramble(`${line} --sign-with ${at("other.key")}`)).err).toContain("does not trust");
    expect((await bramble(`upgrade trust ${at("other.key")}`)).err).toContain("this is a secret key");
    expect(await bramble(`${line} --sign-with ${at("farm.key")}`)).toMatchObject({ code: 0 });
    expect(applyKeyChanges(first, await trust())?.keys).toEqual([(await readPublicKey(at("other.pub"))).text]);
  });

  it("--local replaces a damaged file, which never counts as having no keys", async () => {
    writeFileSync(at("release-keys.json"), "");
    await expect(readKeptKeys(folder)).rejects.toThrow("is damaged");
    await bramble(`upgrade trust --local ${at("other.pub")} --data-dir ${folder}`);
    expect((await readKeptKeys(folder))?.keys).toEqual([(await readPublicKey(at("other.pub"))).text]);
  });
});

describe("bramble reboot", () => {
  it.each([
    [[], "no board is named"],
    [["attic"], "there is no board attic"],
    [["--selector", ""], "is not a selector"],
    [["--selector", "site=barn"], "no board has these labels"],
    [["--boards", "site=barn"], "no board has these labels"],
    [["--board", "attic"], "there is no board attic"],
    [["--cancel"], "there are no such reboots"],
  ])("refuses %j", async (words, cause) => {
    expect((await bramble(["reboot", ...words])).err).toContain(cause);
  });

  it("takes one request at a time, beside the standing one", async () => {
    for (const line of ["reboot shed --no-wait", "reboot --when-required"])
      expect(await bramble(line)).toMatchObject({ code: 0 });
    expect((await bramble("reboot --all")).err).toContain("earlier reboots have not ended");
    await bramble("reboot --cancel");
    expect((await fleet.get(`${group}/reboots`)).body.items).toMatchObject([
      { spec: { nodeSelector: {}, whenRequired: true } },
    ]);
  });
});
