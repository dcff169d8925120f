/** The waiting list on a real store and API server. `daemon/approval.broker.test.ts` has the board and the commands. */
import { randomUUID } from "node:crypto";
import { beforeEach, describe, expect, it } from "vitest";
import { tokenSecret } from "#api/board-token.ts";
import { formatTime } from "#api/meta/time.ts";
import { epochMs } from "#lib/dates.ts";
import { formatTokenCredential } from "#lib/join-token.ts";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { hashCsrKey } from "#platform/pki/fleet-authority.ts";
import { FleetWithApproval } from "#test/support/apiserver/fleet-with-approval.ts";
import { boardRecordKey } from "../board-record.ts";
import { removedBoardKey } from "../removed-boards.ts";
import { invitationKey } from "../voter-invitation.ts";

const nodes = "/api/v1/nodes";
const pods = "/api/v1/namespaces/default/pods";
const tokenPath = "/api/v1/namespaces/kube-system/secrets/bootstrap-token-aaaaaa";
let fleet: FleetWithApproval;

beforeEach(async () => {
  fleet = await FleetWithApproval.open();
});

const read = async (path: string) => (await fleet.api.get(path)).body;
const readRevision = async () => (await read(nodes)).metadata.resourceVersion;

async function setReady(name: string, status: string): Promise<void> {
  const node = await read(`${nodes}/${name}`);
  const conditions = [{ type: "Ready", status, lastTransitionTime: formatTime(epochMs(fleet.api.clock.now())) }];
  await fleet.api.send("PUT", `${nodes}/${name}/status`, { ...node, status: { ...node.status, conditions } });
}

/** Adds a board that is offline, and returns the hash of its key. */
async function addDeadBoard(name: string, node: { metadata?: object; spec?: object; status?: object } = {}) {
  const publicKeySha256 = await hashCsrKey((await createKeyAndCsr(name)).csrPem);
  const value = JSON.stringify({ publicKeySha256 });
  await fleet.api.store.transact({ compares: [], mutations: [{ type: "put", key: boardRecordKey(name), value }] });
  expect((await fleet.api.send("POST", nodes, { ...node, metadata: { ...node.metadata, name } })).status).toBe(201);
  await setReady(name, "Unknown");
  return publicKeySha256;
}

describe("a token for approval", () => {
  it("lacks the usages that earlier releases look for, and admits neither a board nor a voter", async () => {
    const usages = Object.keys((await read(tokenPath)).data).filter((key) => key.startsWith("usage-"));
    expect(usages).toEqual(["usage-bramble-approval"]);
    const board = await fleet.newBoard("1");
    await expect(board.ask({ asker: undefined })).rejects.toMatchObject({ code: 403 });
    await expect(board.ask({ role: "voter", voterId: "pi.00000001" })).rejects.toMatchObject({ code: 403 });
    await expect(board.ask({ token: "aaaaaa.0000000000000000" })).rejects.toMatchObject({ code: 401 });
    expect((await fleet.list()).boards).toEqual([]);
  });

  it("ends its boards' waits when it is deleted or expires, also after an approval", async () => {
    const board = await fleet.newBoard("1");
    await board.ask();
    await fleet.approve({ board: board.id });
    await fleet.api.send("DELETE", tokenPath);
    await expect(board.ask()).rejects.toMatchObject({ code: 401 });

    const terms = { expiresMs: Number(fleet.api.clock.now()) + 60_000, voter: false, approval: true, description: "" };
    await fleet.api.send("POST", tokenPath.replace(/\/[^/]+$/, ""), tokenSecret(fleet.credential, terms));
    expect(await board.ask()).toEqual({ pending: "waiting" });
    await fleet.api.clock.advance(61_000);
    await expect(board.ask()).rejects.toMatchObject({ code: 401 });
    expect((await fleet.list()).boards).toEqual([]);
  });
});

describe("a board that waits", () => {
  it("hears nothing else, and causes one write; a new address is saved once an hour", async () => {
    const board = await fleet.newBoard("1");
    expect(await board.ask()).toEqual({ pending: "waiting" });
    const revision = await readRevision();
    await board.ask();
    await board.ask({ address: "192.0.2.9", node: "other" });
    expect(await readRevision()).toBe(revision);
    await fleet.api.clock.advance(3_600_000);
    await board.ask({ address: "192.0.2.9", node: "other" });
    expect((await fleet.list()).boards).toMatchObject([{ id: board.id, address: "192.0.2.9", name: "pi" }]);
    expect((await read(nodes)).items).toEqual([]);
  });

  it("has words that are bounded, and without control characters", async () => {
    await (await fleet.newBoard("a\u001b[2J\nb")).ask();
    expect((await fleet.list()).boards[0]?.serial).toBe("a [2J b");
    await expect((await fleet.newBoard("x".repeat(65))).ask()).rejects.toMatchObject({ code: 400 });
    await expect((await fleet.newBoard("2")).ask({ csrPem: "nonsense" })).rejects.toMatchObject({ code: 400 });
  });

  it("is not pushed out by a flood, whose boards can be denied at once", async () => {
    const first = await fleet.newBoard("first");
    await first.ask();
    const others = await Promise.all(Array.from({ length: 110 }, (_, index) => fleet.newBoard(`${index}`)));
    const answers = await Promise.all(others.map((board) => board.ask()));
    expect(answers.filter((answer) => "pending" in answer && answer.pending === "full")).toHaveLength(11);
    const list = await fleet.list();
    expect([list.boards.length, list.boards[0]?.id, list.fullTokens]).toEqual([100, first.id, ["aaaaaa"]]);

    await fleet.approve({ board: "FIRST" });
    await fleet.deny("all");
    for (const board of others.filter(({ id }) => !list.boards.some((each) => each.id === id)))
      expect(await board.ask()).toEqual({ pending: "waiting" });
    await fleet.deny("all");
    expect((await fleet.list()).boards).toHaveLength(101);
    expect(await first.ask()).toHaveProperty("certificatePem");
  });
});

describe("an approval", () => {
  it("admits exactly one key, whose Node has its labels from the start, and can be repeated", async () => {
    const [board, twin] = [await fleet.newBoard("same"), await fleet.newBoard("same")];
    const impostor = await fleet.newBoard(board.id);
    for (const each of [impostor, board, twin]) await each.ask();
    const { boards } = await fleet.list();
    expect(boards.filter(({ hasTwin }) => hasTwin).map(({ id }) => id)).toEqual([board.id, twin.id]);
    await expect(fleet.approve({ board: "same" })).rejects.toThrow("several waiting boards");

    const request = { board: board.id, name: "till", labels: { shop: "north" } };
    await fleet.approve(request);
    await expect(fleet.approve({ board: twin.id, name: "till" })).rejects.toThrow("is approved as till already");
    for (const each of [impostor, twin]) expect(await each.ask({ node: "till" })).toEqual({ pending: "waiting" });
    const watch = fleet.api.watch(nodes);
    const event = watch.next();
    expect(await board.ask()).toMatchObject({ node: "till" });
    expect(await event).toMatchObject({ type: "ADDED", object: { metadata: { labels: { shop: "north" } } } });
    watch.end();

    const revision = await readRevision();
    expect(await board.ask()).toMatchObject({ node: "till" });
    expect(await fleet.approve(request)).toMatchObject({ id: board.id, hasJoined: true });
    await expect(fleet.approve({ ...request, name: "hall" })).rejects.toThrow("has joined as till");
    const corrected = fleet.approve({ ...request, labels: { shop: "south" } });
    await expect(corrected).rejects.toThrow("bramble label board till shop=south --overwrite");
    expect(await readRevision()).toBe(revision);
  });

  it("takes the board off the lists of all tokens with which it has asked", async () => {
    const second = { ...fleet.credential, id: "bbbbbb" };
    const terms = { expiresMs: undefined, voter: false, approval: true, description: "" };
    await fleet.api.send("POST", tokenPath.replace(/\/[^/]+$/, ""), tokenSecret(second, terms));
    const board = await fleet.newBoard("1");
    await board.ask();
    await board.ask({ token: formatTokenCredential(second) });
    await fleet.approve({ board: board.id });
    expect(await board.ask({ token: formatTokenCredential(second) })).toMatchObject({ node: "pi" });
    expect(Object.keys((await read(tokenPath)).data)).not.toContain(`request-${board.id}`);
  });

  it("can be taken back, and a denial too", async () => {
    const board = await fleet.newBoard("1");
    await board.ask();
    await fleet.approve({ board: board.id });
    await fleet.deny([board.id]);
    expect(await board.ask()).toEqual({ pending: "denied" });
    await fleet.approve({ board: board.id });
    expect(await board.ask()).toMatchObject({ node: "pi" });
  });

  it.each([
    [{ name: "shed" }, "the name shed is taken"],
    [{ name: "b1" }, "the name b1 is taken"],
    [{ name: "Shed" }, "malformed"],
    [{ replaces: "hall" }, "there is no board hall"],
    [{ replaces: "shed", name: "hall" }, "give no other"],
    [{ labels: { "a b": "c" } }, "is not valid"],
    [{ labels: { "node-role.kubernetes.io/voter": "" } }, "Bramble sets this label itself"],
    [{ board: "nobody" }, "no waiting board has"],
  ])("is refused with %j", async (request, message) => {
    await addDeadBoard("shed");
    const board = await fleet.newBoard("1");
    await board.ask();
    await expect(fleet.approve({ board: board.id, ...request })).rejects.toThrow(message);
    expect(await board.ask()).toEqual({ pending: "waiting" });
  });
});

describe("a replacement", () => {
  it("changes nothing until the successor asks, which gets what the owner had set", async () => {
    const kept = { "bramble.io/volume-disks": "/mnt/ssd", "example.org/owner": "ann" };
    const taint = { key: "example.org/till", effect: "NoSchedule" };
    const oldKey = await addDeadBoard("shed", {
      metadata: { labels: { shop: "north" }, annotations: { ...kept, "bramble.io/wireguard-public-key": "old" } },
      spec: {
        podCIDR: "10.42.3.0/24",
        unschedulable: true,
        taints: [taint, { key: "node.kubernetes.io/out-of-service", effect: "NoExecute" }],
      },
      status: { nodeInfo: { systemUUID: "1" } },
    });
    const spec = { nodeName: "shed", containers: [{ name: "main", image: "app:1" }] };
    const owner = { apiVersion: "apps/v1", kind: "DaemonSet", name: "till", uid: randomUUID(), controller: true };
    await fleet.api.send("POST", pods, { metadata: { name: "owned", ownerReferences: [owner] }, spec });
    await fleet.api.send("POST", pods, { metadata: { name: "bare" }, spec });
    const before = await read(`${nodes}/shed`);
    const board = await fleet.newBoard("1");
    await board.ask();
    expect((await fleet.list()).boards[0]?.knownAs).toBe("shed");
    await fleet.approve({ board: "1", replaces: "shed", labels: { spare: "yes" } });
    expect([await read(`${nodes}/shed`), (await read(pods)).items.length]).toEqual([before, 2]);
    expect(await fleet.api.store.reader.get(removedBoardKey(oldKey))).toBeUndefined();

    expect(await board.ask()).toMatchObject({ node: "shed" });
    const { metadata, spec: after } = await read(`${nodes}/shed`);
    expect([metadata.labels, metadata.annotations]).toEqual([{ shop: "north", spare: "yes" }, kept]);
    expect(after).toEqual({ podCIDR: "10.42.3.0/24", podCIDRs: ["10.42.3.0/24"], taints: [taint] });
    expect((await read(pods)).items).toMatchObject([{ metadata: { name: "bare" } }]);
    expect(await fleet.api.store.reader.get(removedBoardKey(oldKey))).toBeDefined();
    expect(await fleet.api.store.reader.get(invitationKey("shed"))).toBeUndefined();

    const next = await fleet.newBoard("2");
    await next.ask();
    await fleet.approve({ board: next.id, replaces: "shed" });
    await next.ask();
    expect(await board.ask()).toEqual({ pending: "needsNewKey" });
  });

  it("needs a new approval once the old board has been online again", async () => {
    await addDeadBoard("shed");
    const board = await fleet.newBoard("1");
    await board.ask();
    await fleet.approve({ board: board.id, replaces: "shed" });
    await setReady("shed", "False");
    expect(await board.ask()).toEqual({ pending: "blocked" });
    await expect(fleet.approve({ board: board.id, replaces: "shed" })).rejects.toThrow("shed is online");
    await fleet.api.clock.advance(60_000);
    await setReady("shed", "Unknown");
    expect(await board.ask()).toEqual({ pending: "blocked" });
    expect((await fleet.list()).boards[0]?.obstacle).toContain("shed has been online since the approval");
    await fleet.approve({ board: board.id, replaces: "shed" });
    expect(await board.ask()).toMatchObject({ node: "shed" });
  });

  it("warns that a shared broker still takes the old card", async () => {
    await addDeadBoard("shed");
    const board = await fleet.newBoard("1");
    await board.ask();
    const request = { board: board.id, replaces: "shed" };
    expect(await fleet.approve(request)).toMatchObject({ staysOnBroker: false });
    const sharedBroker = { url: "mqtts://broker.home:8883" };
    expect(await fleet.approve(request, { sharedBroker })).toMatchObject({ staysOnBroker: true });
  });

  it("is refused for the only voter", async () => {
    await addDeadBoard("b1");
    const board = await fleet.newBoard("1");
    await board.ask();
    await expect(fleet.approve({ board: board.id, replaces: "b1" })).rejects.toThrow("the fleet's only voter");
  });
});
