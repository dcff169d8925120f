/** A real voter, the commands, and boards that ask with a token for approval. */
import { existsSync } from "node:fs";
import { cp, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { serverNamesAnnotation } from "#api/mesh-annotations.ts";
import type { BoardShell } from "#capabilities/install/cli/board-shell.ts";
import { assert } from "#lib/assert.ts";
import { ApprovalPending } from "#lib/errors.ts";
import { FleetClock } from "#lib/fleet-clock.ts";
import { formatTokenCredential, parseJoinToken } from "#lib/join-token.ts";
import { silentLogger } from "#lib/logger.ts";
import { BoardCredentials } from "#platform/board/board-credentials.ts";
import { connectAsAdministrator } from "#platform/host/clients/administrator.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { setProxy } from "#platform/host/proxy-environment.ts";
import { systemClock, systemRandom } from "#platform/host/system-clock.ts";
import { readWaitingRecord, writeWaitingRecord } from "#platform/host/waiting-record.ts";
import { certificateSha256 } from "#platform/pki/fingerprint.ts";
import { approvePath, waitingListPath } from "#protocol/waiting-boards.ts";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { TestProxy } from "#test/support/test-proxy.ts";
import { initFleet } from "./commands/init.ts";
import { joinFleet } from "./commands/join.ts";
import { readOwnNode } from "./commands/own-node.ts";
import { startVoter, type Voter } from "./voter/start-voter.ts";

const address = "127.0.0.1";
const stack = new AsyncDisposableStack();
let root: string;
let voter: Voter;
let caPem: string;
let closedPort: number;
let seed = 0;

beforeAll(async () => {
  const [api = 0, mqtt = 0, telemetry = 0, closed = 0] = await freePorts(4, "0.0.0.0");
  closedPort = closed;
  root = await mkdtemp(join(tmpdir(), "bramble-approval-"));
  stack.defer(() => rm(root, { recursive: true }));
  const ports = { api, mqtt, telemetry, wireguard: 51820 };
  const directory = new FleetDirectory(join(root, "b1"));
  await initFleet({ dataDir: directory.path, fleet: "home", podCidr: "10.42.0.0/16", name: "b1", address, ports });
  const identity = await directory.readIdentity();
  const pki = await directory.readPki();
  ({ caPem } = pki);
  assert(identity.voterId !== undefined, "the founder is a voter");
  const board = {
    identity,
    credentials: new BoardCredentials(pki),
    directory,
    environment: { clock: systemClock, random: systemRandom, log: silentLogger },
    time: new FleetClock(systemClock, 0),
    history: { historyRevisions: 1_000, historyAgeMs: 60_000 },
    telemetry: { telemetryIntervalMs: 0, metered: false, homeAssistant: false, serverNames: [] },
    ingressPorts: { http: 0, https: 0 },
    staticPods: {},
  };
  voter = await startVoter(board, identity.voterId, (error) => expect.unreachable(String(error)));
  stack.defer(() => voter.stop());
  const hasStarted = async () => (await voter.client.find(namespaceResource, { name: "kube-system" })) !== undefined;
  await eventually("the leader has made the first objects", hasStarted, 60_000);
}, 120_000);
afterAll(() => stack.disposeAsync());

function bramble(line: string, trial: Parameters<typeof brambleCommand>[1] = {}) {
  const connect = () => connectAsAdministrator({ dataDir: join(root, "b1") });
  seed += 1;
  return brambleCommand(line, {
    nowMs: Date.now(),
    seed,
    ...trial,
    actions: { connect, join: joinFleet, ...trial.actions },
  });
}

async function createToken(): Promise<string> {
  return (await bramble("token create --approval")).out.split("\n")[0] ?? "";
}

function ask(folder: string, token: string, server = voter.addresses.api) {
  const ports = { api: 6443, mqtt: 8883, telemetry: 8884, wireguard: 51820 };
  const options = { server, token: parseJoinToken(token), voter: false, ports, name: "pi", address };
  return joinFleet({ ...options, dataDir: join(root, folder), labels: { trusted: "yes" } });
}

async function readId(folder: string): Promise<string> {
  return (await readWaitingRecord(join(root, folder)))?.id ?? "";
}

it("a board waits through a proxy with one key, and joins with the name and the labels of its approval", async () => {
  await using proxy = await TestProxy.start();
  // This machine too, but not exempt from proxies as loopback is.
  const server = `0.0.0.0:${closedPort}`;
  proxy.routes.set(server, voter.addresses.api);
  setProxy({ url: proxy.url, exceptions: [] });
  onTestFinished(() => setProxy(undefined));
  const token = await createToken();
  await expect(ask("till", token, server)).rejects.toThrow(ApprovalPending);
  const id = await readId("till");
  const readWritten = async () => (await stat(join(root, "till", "waiting.json"))).mtimeMs;
  const written = await readWritten();
  await expect(ask("till", token, server)).rejects.toThrow(`bramble boards approve ${id}`);
  expect(await readWritten()).toBe(written);
  await expect(readOwnNode(join(root, "till"))).rejects.toThrow("waits for approval");
  expect((await bramble("boards waiting")).out).toMatch(new RegExp(`^${id} .* 127.0.0.1 +pi .* waits$`, "m"));
  expect((await bramble("token list")).out).toMatch(/never +approval/);
  proxy.routes.clear();
  await expect(ask("till", token, server)).rejects.toThrow(/cannot ask for approval, and keeps trying/);
  proxy.routes.set(server, voter.addresses.api);

  const meanwhile = async () => void (await ask("till", token, server));
  const { out } = await bramble(`boards approve ${id} --name till --site north --label role=till`, { meanwhile });
  expect(out).toBe(`${id} has joined as till\n`);
  const { metadata } = await voter.client.get(nodeResource, { name: "till" });
  expect(metadata.labels).toEqual({ "bramble.io/site": "north", role: "till", "kubernetes.io/hostname": "till" });
  const directory = new FleetDirectory(join(root, "till"));
  expect(await directory.readIdentity()).not.toHaveProperty("labels");
  expect(await directory.readVoterNames()).toMatchObject({ way: { kind: "proxy" } });
  expect(existsSync(join(root, "till", "waiting.key"))).toBe(false);

  const asBoard = new HttpsTransport({ server: voter.addresses.api, ...(await directory.readPki()) });
  onTestFinished(() => asBoard.close());
  for (const path of [waitingListPath, approvePath])
    expect((await asBoard.request({ method: "POST", path, body: { board: id } })).status).toBe(403);
});

it("the token is no credential for the API", async () => {
  const token = formatTokenCredential(parseJoinToken(await createToken()));
  const transport = new HttpsTransport({ server: voter.addresses.api, caPem, token });
  onTestFinished(() => transport.close());
  expect((await transport.request({ method: "GET", path: "/api/v1/nodes" })).status).toBe(401);
  expect((await transport.request({ method: "POST", path: waitingListPath, body: {} })).status).toBe(401);
});

it("`bramble join` waits until its token is deleted or it is denied, and says which", async () => {
  const token = await createToken();
  const line = `join ${voter.addresses.api} --token ${token} --data-dir ${root}/hall --name hall --address ${address}`;
  expect(await bramble(`${line} --voter`)).toMatchObject({ code: 1, err: expect.stringContaining("makes no voter") });
  const deny = async () => void (await bramble(`boards deny ${await readId("hall")}`));
  expect(await bramble(line, { meanwhile: deny })).toMatchObject({
    code: 1,
    err: expect.stringMatching(/waits for approval.*was denied/s),
  });
  await bramble(`token delete ${token}`);
  expect(await bramble(line)).toMatchObject({ code: 1, err: expect.stringContaining("its token was deleted") });
});

it("a copy of a waiting card makes its own key in another board, and so does a card whose key is damaged", async () => {
  const token = await createToken();
  await expect(ask("first", token)).rejects.toThrow(ApprovalPending);
  const record = await readWaitingRecord(join(root, "first"));
  assert(record !== undefined, "the board waits");
  await cp(join(root, "first"), join(root, "copy"), { recursive: true });
  await writeWaitingRecord(join(root, "copy"), { ...record, serial: "that of the first board" });
  await writeFile(join(root, "first", "waiting.key"), "damaged");
  for (const folder of ["copy", "first"]) await expect(ask(folder, token)).rejects.toThrow("waits for approval");
  expect(new Set([record.id, await readId("copy"), await readId("first")]).size).toBe(3);
});

it("`token create` names a voter's server name", async () => {
  const annotations = { [serverNamesAnnotation]: "home.example.org,home.example.org:443" };
  await voter.client.create(
    nodeResource,
    nodeResource.schema.parse({ apiVersion: "v1", kind: "Node", metadata: { name: "b1", annotations } }),
  );
  const readAdvice = async () => (await bramble("token create")).out;
  await expect.poll(readAdvice, { timeout: 30_000 }).toContain("From another network, use home.example.org:443");
});

it("`boards add --replaces` approves the board that it has installed, and the old card is refused", async () => {
  const token = await createToken();
  await expect(ask("old", token)).rejects.toThrow(ApprovalPending);
  await bramble(`boards approve ${await readId("old")} --name shed --label shop=north --no-wait`);
  await ask("old", token);
  const readNode = () => voter.client.get(nodeResource, { name: "shed" });
  await expect
    .poll(async () => (await readNode()).status.conditions?.[0]?.status, { timeout: 120_000 })
    .toBe("Unknown");

  const facts = "kernel=Linux\nmachine=aarch64\nbits=64\nhostName=raspberrypi\nsystemd=yes\n";
  const answer = async (script: string) => {
    const [given] = /BR1[\w:.]+/.exec(script) ?? [];
    if (given !== undefined) await ask("new", given).catch((error) => expect(error).toBeInstanceOf(ApprovalPending));
    return script.includes("waiting.json") ? readFile(join(root, "new/waiting.json"), "utf8").catch(() => "") : facts;
  };
  const run = async (script: string) => ({ status: 0, output: await answer(script) });
  const shell: BoardShell = { address, run, send: () => run(""), close() {} };
  const release = { version: "1.2.3", aptUrl: undefined, filesFor: async () => [], async [Symbol.asyncDispose]() {} };
  const actions = {
    openBoardShell: async () => shell,
    findKnownFleets: async () => [{ fleet: "home", caSha256: certificateSha256(caPem), path: "home", isChosen: true }],
    openInstallRelease: async () => release,
    hasTerminal: () => false,
  };
  expect((await bramble("boards add pi@new --replaces hall", { actions })).err).toContain("there is no board hall");
  expect(await bramble("boards add pi@new --replaces shed", { actions })).toMatchObject({
    code: 0,
    out: expect.stringContaining("pi@new was added, as shed"),
  });
  expect((await new FleetDirectory(join(root, "new")).readIdentity()).node).toBe("shed");
  expect((await readNode()).metadata.labels).toMatchObject({ shop: "north" });
  const old = new HttpsTransport({
    server: voter.addresses.api,
    ...(await new FleetDirectory(join(root, "old")).readPki()),
  });
  onTestFinished(() => old.close());
  const readRefusal = async () =>
    JSON.stringify(await old.request({ method: "GET", path: "/api/v1/nodes/shed" }).catch(String));
  await expect.poll(readRefusal, { timeout: 30_000 }).toContain("or replaced by another");
}, 240_000);
