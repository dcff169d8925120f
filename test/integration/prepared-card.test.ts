/** Cards from `bramble card prepare`, read by the first boot of boards, with a real API server on loopback. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { createHttpListener } from "#apiserver/http/http-listener.ts";
import { serveHttp } from "#apiserver/http/serve-http.ts";
import { createJoinService } from "#apiserver/joining/join-service.ts";
import { cardCommands } from "#capabilities/install/linux/card-commands.ts";
import { findKnownFleets } from "#capabilities/install/linux/laptop-kubeconfigs.ts";
import { writeReleaseLists } from "#capabilities/upgrades/linux/list-release.ts";
import { ensureOwnerKey } from "#capabilities/upgrades/linux/owner-key.ts";
import { initFleet } from "#daemon/commands/init.ts";
import { joinFleet } from "#daemon/commands/join.ts";
import { type FirstBootBoard, firstBoot } from "#daemon/first-boot/first-boot.ts";
import { thisBoard } from "#daemon/first-boot/this-board.ts";
import { silentLogger as log } from "#lib/logger.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import { connectAsAdministrator } from "#platform/host/clients/administrator.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { TestApi } from "#test/support/apiserver/test-api.ts";
import { unusedServices } from "#test/support/apiserver/unused-services.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { freePort } from "#test/support/free-ports.ts";
import { installPackagedRelease } from "#test/support/packaged-release.ts";

const ownImage = { "bramble.example.yaml": "" };
const makersSystem = { "config.txt": "", "meta-data": "", "user-data": "#cloud-config\nruncmd: [date]\n" };
const token = `BR1${"0f".repeat(32)}::abcdef.0123456789abcdef`;
let scratch = "";
let opened = new AsyncDisposableStack();

beforeEach(() => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-card-"));
  opened = new AsyncDisposableStack();
  vi.stubEnv("HOME", scratch);
  vi.stubEnv("KUBECONFIG", undefined);
});

afterEach(async () => {
  await opened.disposeAsync();
  vi.unstubAllEnvs();
  rmSync(scratch, { recursive: true });
});

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(scratch, "folder-"));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}

async function releaseOf(version: string): Promise<string> {
  const folder = folderWith({ "install.sh": "", "bramble-linux-arm64": "", [`bramble_${version}_arm64.deb`]: "deb" });
  await writeReleaseLists(folder, { version });
  return folder;
}

function bramble(line: string) {
  const actions = { ...cardCommands(ensureOwnerKey).actions, connect: connectAsAdministrator };
  return brambleCommand(line, { actions, nowMs: Date.now() });
}

/** Returns the data directory of a board that has started from this card. */
async function start(bootDir: string): Promise<FleetDirectory> {
  const dataDir = folderWith({});
  const board: FirstBootBoard = {
    ...thisBoard,
    init: (options) => initFleet({ ...options, address: "127.0.0.1" }),
    join: (options) => joinFleet({ ...options, address: "127.0.0.2" }),
    pause: () => Promise.reject(new Error(readFileSync(join(bootDir, "bramble-error.txt"), "utf8"))),
    loadImages: async () => [],
  };
  await firstBoot({ bootDir, dataDir, keepSystem: true }, board, () => {});
  return new FleetDirectory(dataDir);
}

/** Serves the API with a founder's files, and returns its address. */
async function serve(directory: FleetDirectory): Promise<string> {
  const { caPem, certificatePem: certPem, keyPem } = await directory.readPki();
  const authority = openFleetAuthority({ caPem, caKeyPem: (await directory.readCaKey()) ?? "" });
  const { api, store, clock } = await TestApi.open(1);
  const port = await freePort();
  const fleet = { fleet: "home", podCidr: "10.42.0.0/16", apiPort: port, brokerPort: 8883 };
  const joining = createJoinService({ ...fleet, store, openAuthority: async () => authority, clock, log });
  const listener = createHttpListener({ tls: { certPem, keyPem, caPem }, address: "127.0.0.1", port, log });
  serveHttp(listener, {
    ...unusedServices(),
    apiServer: api,
    join: (body) => joining.join(body),
    firstSignIn: () => directory.readFirstSignIn(),
    metrics: new MetricRegistry(),
    build: { version: "0.0.0" },
    clock,
    log,
  });
  await listener.listen();
  opened.defer(() => listener.close());
  return `127.0.0.1:${port}`;
}

async function foundingCard(): Promise<string> {
  const card = folderWith(ownImage);
  expect(await bramble(`card prepare ${card} --found home --name gate --label zone=yard`)).toMatchObject({ code: 0 });
  return card;
}

describe("a card that founds a fleet", () => {
  it("lets its laptop sign in, and prepare a card that joins", async () => {
    const card = await foundingCard();
    expect(readFileSync(join(card, "bramble.yaml"), "utf8")).not.toContain("PRIVATE KEY");
    const founder = await start(card);
    expect(await founder.readIdentity()).toMatchObject({ fleet: "home", node: "gate", labels: { zone: "yard" } });
    expect(readFileSync(join(card, "bramble.yaml"), "utf8")).not.toContain("secret:");

    const server = await serve(founder);
    const kubeconfig = join(scratch, ".kube/bramble-home.yaml");
    expect((await bramble(`card sign-in ${server}`)).out).toContain(kubeconfig);
    expect(readdirSync(join(scratch, ".kube"))).toEqual(["bramble-home.yaml"]);
    await expect(connectAsAdministrator({ dataDir: scratch })).rejects.toThrow(`set KUBECONFIG to ${kubeconfig},`);
    expect((await bramble(`card sign-in ${server}`)).err).toContain(`use ${kubeconfig}`);
    expect((await bramble(`card prepare ${card} --found farm`)).err).toContain("has joined a fleet already");
    const another = folderWith(ownImage);
    expect((await bramble(`card prepare ${another} --found home`)).err).toContain("has a fleet home already");

    const second = folderWith(makersSystem);
    const line = `card prepare ${second} --release ${await releaseOf("1.0.0")} --data-dir ${scratch} --name shed`;
    expect((await bramble(line)).err).toContain("give a voter's address with --join");
    expect((await bramble(`${line} --join ${server}`)).out).toContain("it joins the fleet home");
    expect(await (await start(second)).readIdentity()).toMatchObject({ fleet: "home", node: "shed" });
    expect(readFileSync(join(second, "bramble.yaml"), "utf8")).not.toContain("BR1");
  });

  it("gets the npm package's release, and its fleet trusts the owner's key after the sign-in", async () => {
    await installPackagedRelease(scratch, "1.1.0");
    const card = folderWith(makersSystem);
    expect((await bramble(`card prepare ${card} --found home`)).out).toContain("is prepared with Bramble 1.1.0");
    expect(readdirSync(join(card, "bramble-install"))).toContain("bramble_1.1.0_arm64.deb");
    const { text, secretPath } = await ensureOwnerKey();
    expect((await bramble(`card sign-in ${await serve(await start(card))}`)).out).toContain(`Your key ${secretPath}`);
    const kubeconfig = join(scratch, ".kube/bramble-home.yaml");
    expect((await bramble(`get releasetrust fleet -o json --kubeconfig ${kubeconfig}`)).out).toContain(text);
  });

  it("gives its fleet no key once it is prepared again with a release of the user's", async () => {
    await installPackagedRelease(scratch, "1.1.0");
    const card = folderWith(makersSystem);
    for (const flags of ["", ` --release ${await releaseOf("1.0.0")}`])
      expect(await bramble(`card prepare ${card} --found home${flags}`)).toMatchObject({ code: 0 });
    const signedIn = await bramble(`card sign-in ${await serve(await start(card))}`);
    expect(signedIn).toMatchObject({ code: 0, out: expect.not.stringContaining("Your key") });
  });

  it("is told apart from a board that has the laptop's request, but not its secret", async () => {
    const card = await foundingCard();
    const path = join(card, "bramble.yaml");
    writeFileSync(path, readFileSync(path, "utf8").replace(/secret: .*/, `secret: ${"ab".repeat(32)}`));
    const { err } = await bramble(`card sign-in ${await serve(await start(card))}`);
    expect(err).toContain("has not founded its fleet from this laptop's card");
    expect(readdirSync(join(scratch, ".kube"))).toEqual(["bramble-home.pending.json"]);
  });

  it("can be prepared twice, but a second founding card gets a warning", async () => {
    expect((await bramble(`card prepare ${await foundingCard()} --found home`)).err).toBe("");
    const { code, err } = await bramble(`card prepare ${folderWith(ownImage)} --found home`);
    expect(err).toContain("has already prepared a card that founds home");
    expect(code).toBe(0);
  });

  it("can be written by hand, and then has no laptop", async () => {
    const founder = await start(folderWith({ "bramble.yaml": "newFleet: {name: home}\nhostName: gate\n" }));
    expect((await bramble(`card sign-in ${await serve(founder)}`)).err).toContain("sudo bramble kubeconfig");
  });

  it("reports a damaged request on the card", async () => {
    const card = await foundingCard();
    const path = join(card, "bramble.yaml");
    writeFileSync(path, readFileSync(path, "utf8").replace(/MI[GH]\w+/, "AAAA"));
    await expect(start(card)).rejects.toThrow("bramble-error.txt");
    expect(readFileSync(join(card, "bramble-error.txt"), "utf8")).toContain("prepare the card again");
  });

  it("makes its own board's kubeconfig count only on Linux", async () => {
    const { path: dataDir } = await start(await foundingCard());
    expect(await findKnownFleets({ dataDir })).toMatchObject([{ fleet: "home" }]);
    const { platform } = process;
    opened.defer(() => void Object.defineProperty(process, "platform", { value: platform }));
    Object.defineProperty(process, "platform", { value: "darwin" });
    expect(await findKnownFleets({ dataDir })).toEqual([]);
  });

  it("is waited for", async () => {
    const { code, err } = await bramble(`card sign-in 127.0.0.1:${await freePort()} --wait 10s`);
    expect(code).toBe(1);
    expect(err).toMatch(/^waiting for .*\n.*does not answer.*bramble-error\.txt/);
  });
});

it("tells a user who may not create tokens to ask an administrator", async () => {
  const card = folderWith(ownImage);
  const refuse = async () => ({ status: 403, body: {} });
  const connect = async () => connectionTo({ request: refuse, watch: () => expect.unreachable() });
  const actions = { ...cardCommands(ensureOwnerKey).actions, connect };
  const { err } = await brambleCommand(`card prepare ${card} --kubeconfig shop.yaml`, { actions });
  expect(err).toContain("may not add boards to the fleet home: ask an administrator");
  expect(readdirSync(card)).toEqual(Object.keys(ownImage));
});

describe("preparing a maker's card", () => {
  it("replaces only Bramble's files the second time", async () => {
    const card = folderWith({ ...makersSystem, "bramble-error.txt": "old" });
    for (const version of ["1.0.0", "1.1.0"]) {
      const line = `card prepare ${card} --release ${await releaseOf(version)} --join 192.0.2.1 --token ${token}`;
      expect((await bramble(line)).out).toContain(`is prepared with Bramble ${version}`);
    }
    const files = ["SHA256SUMS", "bramble_1.1.0_arm64.deb", "first-boot.sh", "hook.sh", "install.sh"];
    expect(readdirSync(join(card, "bramble-install")).sort()).toEqual(files);
    expect(readFileSync(join(card, "user-data"), "utf8")).toBe(makersSystem["user-data"]);
    expect(existsSync(join(card, "bramble-error.txt"))).toBe(false);
  });

  it.each([
    [{}, "is not a boot partition"],
    [makersSystem, "has a bramble-install of its own"],
  ])("does not empty the user's own folder bramble-install: %#", async (files, message) => {
    const card = folderWith(files);
    mkdirSync(join(card, "bramble-install"));
    writeFileSync(join(card, "bramble-install/notes.txt"), "mine");
    const { err } = await bramble(`card prepare ${card} --release ${await releaseOf("1.0.0")} --found home`);
    expect(readdirSync(join(card, "bramble-install"))).toEqual(["notes.txt"]);
    expect(err).toContain(message);
  });

  it("warns of settings that were saved under a wrong name", async () => {
    const misnamed = { "Bramble.yaml.txt": "", "bramble.yml": "", "user-data.txt": "" };
    const card = folderWith({ ...makersSystem, ...misnamed, "bramble.yaml": "", "user-data.original": "" });
    const { err } = await bramble(`card prepare ${card} --release ${await releaseOf("1.0.0")} --found home`);
    expect(err.match(/(?<=will ignore )[^:]+/g)?.sort()).toEqual(Object.keys(misnamed));
    expect(err).toContain("user-data.txt: if it holds your settings, rename it to user-data,");
  });

  it("does not delete the release that it installs", async () => {
    const card = folderWith(makersSystem);
    const line = `card prepare ${card} --found home --release`;
    await bramble(`${line} ${await releaseOf("1.0.0")}`);
    const inner = join(card, "bramble-install/newer");
    renameSync(await releaseOf("1.1.0"), inner);
    expect((await bramble(`${line} ${inner}`)).err).toContain("keep it elsewhere");
    expect(readdirSync(inner)).toContain("install.sh");
  });

  it("changes nothing if something is missing", async () => {
    const card = folderWith(makersSystem);
    const release = `--release ${await releaseOf("1.0.0")}`;
    mkdirSync(join(scratch, "data"));
    for (const [line, message] of [
      [`${card} --found home`, "carries no release for boards"],
      [`${card} ${release} --found home --arch amd64`, "has no package for amd64"],
      [`${card} ${release} --data-dir ${scratch}/data`, "or --found NAME"],
      [`${card} ${release} --token ${token}`, "give it with --join"],
      [`${card}/user-data ${release} --found home`, "the folder at which its boot partition is mounted"],
      [`${scratch} ${release} --found home`, "is not a boot partition"],
    ])
      expect(await bramble(`card prepare ${line}`)).toMatchObject({
        code: 1,
        err: expect.stringContaining(`${message}`),
      });
    expect(readdirSync(card).sort()).toEqual(Object.keys(makersSystem));
    expect(existsSync(join(scratch, ".kube"))).toBe(false);
  });
});
