/** What people do to the voters of a real fleet, and what voters do by themselves when their disks fail them. */

import { randomUUID } from "node:crypto";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { z } from "zod";
import { readSecretKey, writeNewKey } from "#capabilities/upgrades/linux/key-files.ts";
import { writeReleaseLists } from "#capabilities/upgrades/linux/list-release.ts";
import { type FleetVoters, fleetVotersSchema, type VoterStatus } from "#protocol/operations-exchange.ts";
import { FleetApi } from "./fleet-api.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram, startBramble } from "./lab-board.ts";
import { takeRestoredKubeconfig } from "./lab-kubeconfig.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-operations";
const configMaps = "/api/v1/namespaces/default/configmaps";
const listSchema = z.object({
  metadata: z.object({ resourceVersion: z.string() }),
  items: z.array(z.object({ metadata: z.looseObject({ name: z.string(), uid: z.string() }), data: z.unknown() })),
});
let lab: Lab;

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 3, bramble: true, say: () => {} });
});
afterAll(() => removeLab(name));

const dataOf = (board: string) => boardPaths(name, board).bramble;
const api = (board: string) => new FleetApi(name, boardNamed(lab.record, board), { isPatient: true });

function identityOf(board: string): object {
  return z.looseObject({}).parse(JSON.parse(readFileSync(join(dataOf(board), "identity.json"), "utf8")));
}

/** As the administrator, on the board that has the kubeconfig. */
function bramble(line: string): Promise<string> {
  return lab.on("b1")([brambleProgram, ...line.split(" ")]);
}

async function voters(): Promise<FleetVoters> {
  return fleetVotersSchema.parse(JSON.parse(await bramble("voters list --output json")));
}

async function voterOn(board: string): Promise<VoterStatus | undefined> {
  return (await voters()).voters.find(({ node }) => node === board);
}

async function write(of: string): Promise<void> {
  const body = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: of }, data: { written: of } };
  await api("b1").send("POST", configMaps, body);
}

async function list(board: string) {
  return listSchema.parse(JSON.parse(await api(board).send("GET", configMaps)));
}

/** Waits until the board votes under another id than `former`, and holds what the leader holds. */
async function returned(board: string, former: string): Promise<void> {
  await waitUntil(`${board} votes under a new id`, 30_000, async () => {
    const voter = await voterOn(board).catch(() => undefined);
    return voter !== undefined && voter.id !== former && voter.role === "voter" && voter.lag === 0;
  });
  expect((await voters()).voters).toHaveLength(3);
}

/** Changes one bit in the middle of what the board's log holds. */
function damageLog(board: string): void {
  const directory = join(dataOf(board), "raft");
  const [segment = ""] = readdirSync(directory).filter((file) => file.endsWith(".segment"));
  const bytes = readFileSync(join(directory, segment));
  const used = bytes.findLastIndex((byte) => byte !== 0);
  const at = Math.floor(used / 2);
  bytes[at] = (bytes[at] ?? 0) ^ 1;
  writeFileSync(join(directory, segment), bytes);
}

/** Puts a backup of b3 back that lacks one acknowledged write. Returns its name, and the term after it. */
async function loseWriteOnB3(): Promise<{ readonly written: string; readonly term: number }> {
  const backup = `${dataOf("b3")}-backup`;
  const written = `after-backup-${randomUUID()}`;
  await lab.kill("b3");
  cpSync(dataOf("b3"), backup, { recursive: true });
  await lab.start("b3");
  await write(written);
  const { term } = await voters();
  await waitUntil("b3 holds everything", 30_000, async () => (await voterOn("b3"))?.lag === 0);
  await lab.kill("b3");
  rmSync(dataOf("b3"), { recursive: true });
  renameSync(backup, dataOf("b3"));
  await lab.start("b3");
  return { written, term };
}

describe("the voters of a fleet", () => {
  it("are listed, with who leads, and lead when asked to", async () => {
    const { fleet, voters: all } = await voters();
    expect(fleet).toBe(name);
    expect(all.map(({ node, role }) => `${node} ${role}`)).toEqual(["b1 voter", "b2 voter", "b3 voter"]);
    expect(all.filter(({ leader }) => leader)).toHaveLength(1);
    const before = await voters();
    const next = before.voters.find(({ leader }) => !leader)?.node ?? "";
    expect(await bramble(`voters transfer ${next}`)).toContain(`${next} is the leader`);
    const after = await voters();
    expect(after.term).toBe(before.term + 1);
    expect(after.voters.find(({ leader }) => leader)?.node).toBe(next);
    await bramble("voters transfer b1");
  });

  it("store the keys that they are to trust, and each refuses an upgrade that it cannot take", async () => {
    const release = mkdtempSync(join(dataOf("b1"), "../release-"));
    writeFileSync(join(release, `bramble-linux-${process.arch}`), "a program");
    await writeNewKey(`${release}.key`, `${release}.pub`);
    await writeReleaseLists(release, { version: "99.0.0", key: await readSecretKey(`${release}.key`) });
    expect(await bramble(`upgrade trust ${release}.pub`)).toContain("3 of 3 boards have stored that");
    // The leader is named last, and any of them may lead by now.
    const refusal = /(b2, b3, b1|b1, b3, b2|b1, b2, b3): the program runs from a checkout/;
    await expect(bramble(`upgrade --to ${release}`)).rejects.toThrow(refusal);
  });

  it("take one back that found a damaged log, under a new id, with nothing lost", async () => {
    const former = (await voterOn("b3"))?.id ?? "";
    await write("before-damage");
    await lab.kill("b3");
    damageLog("b3");
    await write("during-damage");
    await lab.start("b3");
    await returned("b3", former);
    expect(readdirSync(join(dataOf("b3"), "quarantine"))).toHaveLength(1);
    expect(identityOf("b3")).toMatchObject({ voterId: (await voterOn("b3"))?.id, bootstrap: false });
    const names = (await list("b3")).items.map(({ metadata }) => metadata.name);
    expect(names).toEqual(expect.arrayContaining(["before-damage", "during-damage"]));
  });

  it("take one back whose log was wiped, the founder too", async () => {
    const former = (await voterOn("b1"))?.id ?? "";
    await bramble("voters transfer b2");
    await lab.kill("b1");
    rmSync(join(dataOf("b1"), "raft"), { recursive: true });
    await lab.start("b1");
    await returned("b1", former);
    await write("after-wipe");
  });

  it("take one back on whose disk an old backup was put, as it has forgotten what it acknowledged", async () => {
    const former = (await voterOn("b3"))?.id ?? "";
    const isReplaced = async () => (await voterOn("b3"))?.id !== former;
    // Only the leader that got the acknowledgement can notice its loss. After an election the voter just catches up.
    await waitUntil("a leader stays while the backup is put back", 300_000, async () => {
      const { written, term } = await loseWriteOnB3();
      await waitUntil("b3 is replaced, or another leader is elected", 60_000, async () => {
        const hasEnded = async () => (await isReplaced()) || (await voters()).term > term;
        return hasEnded().catch(() => false);
      });
      await waitUntil(`b3 has ${written} again`, 60_000, async () => {
        const { items } = await list("b3").catch(() => ({ items: [] }));
        return items.some(({ metadata }) => metadata.name === written);
      });
      return isReplaced();
    });
    await returned("b3", former);
  });

  it("lose one that is taken out, which goes on as a board and is a voter again when asked", async () => {
    const { leader: leads, id: former } = (await voterOn("b3")) ?? {};
    expect(leads).toBe(false);
    const remove = await bramble("voters remove b3 --output json");
    expect(JSON.parse(remove)).toEqual({ voter: former });
    await waitUntil("b3 knows that it is no voter", 30_000, () => !("voterId" in identityOf("b3")));
    await waitUntil("b3 is Ready as a board", 30_000, async () => (await api("b1").readiness()).get("b3") === true);
    expect(JSON.parse(await bramble("voters add b3 --output json"))).toMatchObject({ node: "b3" });
    expect((await voterOn("b3"))?.id).not.toBe(former);
  });
});

describe("a board that is to go for good", () => {
  const nodes = async () => Array.from((await api("b1").readiness()).keys());

  it("leaves by itself, as a voter too, and nothing of the fleet stays on it", async () => {
    // Its service must be stopped: it starts only where there is an identity.
    const identity = join(dataOf("b2"), "identity.json");
    await lab.kill("b2");
    renameSync(identity, `${identity}.off`);
    await lab.start("b2");
    renameSync(`${identity}.off`, identity);
    expect(await lab.on("b2")([brambleProgram, "leave", "--yes"])).toContain("b2 has left the fleet");
    expect((await voters()).voters.map(({ node }) => node)).toEqual(["b1", "b3"]);
    expect(await nodes()).toEqual(["b1", "b3"]);
    expect(existsSync(dataOf("b2"))).toBe(false);
    const left = await lab.on("b2")(["sh", "-c", "ip -brief link; nft list tables; ip route"]);
    expect(left).not.toContain("bramble");
  });

  it("is cut off within 10 s while it is on, and does not come back", async () => {
    await bramble("boards remove b3");
    await waitUntil("b1 has no tunnel to b3", 30_000, async () => {
      return (await lab.on("b1")(["wg", "show", "bramble-wg", "peers"])).trim() === "";
    });
    const status = () =>
      lab
        .on("b3")([brambleProgram, "status"])
        .then(
          () => "",
          (error: Error) => error.message,
        );
    await waitUntil("b3 is told so", 30_000, async () => (await status()).includes("was removed from the fleet"));
    expect(await nodes()).toEqual(["b1"]);
  });
});

describe("a snapshot of a fleet", () => {
  it("becomes a fleet with the same objects, once nobody of the old one is left", async () => {
    const file = join(dataOf("b1"), "..", "fleet.snapshot");
    await bramble(`snapshot save ${file}`);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const summary: unknown = JSON.parse(await bramble(`snapshot inspect ${file} --output json`));
    const before = await list("b1");
    expect(summary).toMatchObject({ fleet: name, objects: { "core/configmaps": expect.any(Number) } });
    const { address } = boardNamed(lab.record, "b1");
    const restore = ["snapshot", "restore", file, "--name", "b1", "--address", address, "--data-dir"];
    const elsewhere = join(dataOf("b1"), "..", "elsewhere");
    await expect(lab.on("b1")([brambleProgram, ...restore, elsewhere])).rejects.toThrow(/would undo its later changes/);
    expect(existsSync(elsewhere)).toBe(false);

    await Promise.all(["b1", "b2", "b3"].map((board) => lab.kill(board)));
    renameSync(dataOf("b1"), `${dataOf("b1")}-old`);
    mkdirSync(dataOf("b1"));
    await lab.start("b1");
    await lab.on("b1")([brambleProgram, ...restore, dataOf("b1")]);
    takeRestoredKubeconfig(lab.record);
    await startBramble(lab.record, boardNamed(lab.record, "b1"));
    await waitUntil("the restored fleet answers", 30_000, () =>
      list("b1").then(
        () => true,
        () => false,
      ),
    );
    const after = await list("b1");
    expect(after.items).toEqual(before.items);
    expect((await voters()).voters).toMatchObject([{ node: "b1", role: "voter", leader: true }]);
    expect(Number(after.metadata.resourceVersion)).toBeGreaterThan(1_000_000_000);
    const fromBefore = `${configMaps}?watch=1&timeoutSeconds=1&resourceVersion=${before.metadata.resourceVersion}`;
    expect(await api("b1").send("GET", fromBefore)).toContain("Expired");
  });
});
