/** `bramble voters recover` with real voter processes, which are killed and return. */
import { once } from "node:events";
import { readdir } from "node:fs/promises";
import type { ServerResponse } from "node:http";
import { createServer } from "node:https";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { boardLabel } from "#api/volume-names.ts";
import { beginWithAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { successBody } from "#client/reply.ts";
import { openCredentials } from "#daemon/rekey/board-rekeys.ts";
import { assert } from "#lib/assert.ts";
import { silentLogger } from "#lib/logger.ts";
import { systemClock, systemRandom } from "#platform/host/system-clock.ts";
import { dismissalPath, recoveryPath, rivalPath, voterLogPath } from "#protocol/recovery-exchange.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { sendImpossibleHeartbeat } from "#test/support/daemon/impossible-heartbeat.ts";
import { machineMsMax, startMachines, startThreeMachines, type VoterMachine } from "#test/support/voter-machine.ts";

const timeout = 900_000;
const secrets = "/api/v1/namespaces/default/secrets";
const volumes = "/api/v1/persistentvolumes";
const objectSchema = z.object({
  metadata: z.object({ resourceVersion: z.coerce.number(), annotations: z.record(z.string(), z.string()).default({}) }),
});

/** Creates a Secret, and returns its revision. */
async function write(machine: VoterMachine, name: string): Promise<number> {
  const body = { metadata: { name }, stringData: { word: name } };
  return objectSchema.parse(successBody(await machine.request({ method: "POST", path: secrets, body }))).metadata
    .resourceVersion;
}

async function read(machine: VoterMachine, path: string): Promise<unknown> {
  return successBody(await machine.request({ method: "GET", path }));
}

async function recover(machine: VoterMachine): Promise<string> {
  const { code, out, err } = await machine.bramble("voters recover --yes");
  expect(code, err).toBe(0);
  return out;
}

async function expectToStandAside(machine: VoterMachine): Promise<void> {
  await waitUntil(`${machine.address} ends`, machineMsMax, () => !machine.isRunning);
  expect(machine.log).toContain("was removed from the voters");
  expect((await machine.directory.readIdentity()).voterId).toBeUndefined();
  expect(await readdir(join(machine.directory.path, "quarantine"))).not.toEqual([]);
}

it("a survivor goes on with all that it had, and a returning majority stands aside", { timeout }, async () => {
  const [b1, b2, b3] = await startThreeMachines();
  const refused = await b2.bramble("voters recover --yes");
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining("a majority of the voters answers") });

  // Without b3, every acknowledged write is in the log of b2. It has no checkpoint, and so starts with an empty state.
  await b3.kill();
  await b2.waitForVoters(["b1", "b2", "b3"]);
  const metadata = { name: "data", labels: { [boardLabel]: "b9" }, annotations: { [beginWithAnnotation]: "empty-1" } };
  const spec = { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], hostPath: { path: "/srv/data" } };
  successBody(await b1.request({ method: "POST", path: volumes, body: { metadata, spec } }));
  const revision = await write(b1, "before");
  await Promise.all([b1.kill(), b2.kill()]);
  await b2.start();

  const asks = await b2.bramble("voters recover");
  expect(asks.err).toMatch(/do not answer: b1, b3.*will be missing.*nothing was changed/s);
  expect(asks.code).toBe(1);
  expect((await b2.bramble("doctor")).out).toMatch(/missing: b1, b3.*bramble voters recover/s);
  const recovery = { method: "POST", path: recoveryPath } as const;
  expect((await b2.request(recovery)).status).toBe(403);
  expect((await b2.request(recovery, await b1.directory.readPki())).status).toBe(403);
  expect((await b2.request({ method: "POST", path: rivalPath, body: {} })).status).toBe(403);
  const unproved = { method: "POST", path: dismissalPath, body: { proof: "AAAA", brokers: ["b9:8883"] } } as const;
  expect((await b2.request(unproved, await b1.directory.readPki())).status).toBe(403);

  expect(await recover(b2)).toContain("b2 is now the only voter of the fleet home");
  expect(await read(b2, `${secrets}/before`)).toMatchObject({ data: { word: btoa("before") } });
  expect(await write(b2, "after")).toBeGreaterThan(revision + 1_000_000);
  const query = { resourceVersion: String(revision), resourceVersionMatch: "Exact" };
  expect((await b2.request({ method: "GET", path: secrets, query })).status).toBe(410);
  const { annotations } = objectSchema.parse(await read(b2, `${volumes}/data`)).metadata;
  expect(Object.keys(annotations)).not.toContain(beginWithAnnotation);

  // The two elect a leader of the former fleet while the survivor is off.
  await b2.kill();
  await Promise.all([b1.start(), b3.start()]);
  await b1.waitForVoters(["b1", "b2", "b3"]);
  await b2.start();
  await Promise.all([expectToStandAside(b1), expectToStandAside(b3)]);
  await b2.waitForVoters(["b2"]);
  await read(b2, `${secrets}/after`);
});

it("refuses while another survivor does not tell how far its log goes", { timeout }, async () => {
  const [b1, b2, ...lost] = await startMachines(4);
  await Promise.all([b1, ...lost].map((machine) => machine.kill()));
  // A server with the certificate of b1 stands for a survivor in trouble.
  const { certificatePem, keyPem } = await b1.directory.readPki();
  let answer: (response: ServerResponse) => unknown = () => {};
  const survivor = createServer({ cert: certificatePem, key: keyPem }, ({ url }, response) =>
    url === voterLogPath ? answer(response) : response.writeHead(503).end(),
  );
  onTestFinished(() => {
    survivor.closeAllConnections();
    survivor.close();
  });
  await once(survivor.listen((await b1.directory.readIdentity()).ports.api, b1.address), "listening");
  const { voterId } = await b2.directory.readIdentity();

  const json = { "content-type": "application/json" };
  const failures: Record<string, typeof answer> = {
    "the request got no answer": () => {},
    "it answered with the status 500": (response) => response.writeHead(500, json).end("{}"),
    "its answer cannot be read": (response) => response.writeHead(200, json).end("{}"),
  };
  for (const [cause, failure] of Object.entries(failures)) {
    answer = failure;
    const { code, err } = await b2.bramble("voters recover --yes");
    expect(err).toMatch(new RegExp(`b1 has survived too.*${cause}.*stop Bramble there`));
    expect([code, (await b2.directory.readIdentity()).voterId]).toEqual([1, voterId]);
  }

  answer = (response) => response.writeHead(200, json).end(JSON.stringify({ term: 0, index: 0, missing: [] }));
  expect(await recover(b2)).toContain("b2 is now the only voter");
});

it("of two recovered fleets, the one with more changes goes on", { timeout }, async () => {
  const [b1, b2, b3] = await startThreeMachines();
  await Promise.all([b1.kill(), b3.kill()]);
  await recover(b2);
  await b2.kill();
  await b3.start();
  await recover(b3);
  for (let count = 0; count < 50; count += 1) await write(b3, `later-${count}`);

  await b2.start();
  await expectToStandAside(b2);
  await b3.waitForVoters(["b3"]);
});

it("the certificate of a removed voter ends no voter", { timeout, tags: "long" }, async () => {
  const [b1, b2, b3] = await startThreeMachines();
  const identity = await b3.directory.readIdentity();
  const pki = await b3.directory.readPki();
  const environment = { clock: systemClock, random: systemRandom, log: silentLogger };
  const sender = { identity, credentials: await openCredentials(b3.directory), environment };
  const askForLog = async () => (await b2.request({ method: "GET", path: voterLogPath }, pki)).status;
  expect(await askForLog()).toBe(200);
  await b3.kill();
  const removal = await b1.bramble("voters remove b3");
  expect(removal.code, removal.err).toBe(0);
  await waitUntil("b2 refuses the certificate", machineMsMax, async () => (await askForLog()) === 403);

  const voters = [{ id: "b3.00000001", node: "b3", address: `${b3.address}:${identity.ports.mqtt}` }];
  const body = { fleet: "home", revision: 2 ** 40, voters };
  expect((await b2.request({ method: "POST", path: rivalPath, body }, pki)).status).toBe(403);
  const { voterId: to } = await b2.directory.readIdentity();
  assert(identity.voterId !== undefined && to !== undefined, "both were voters");
  await sendImpossibleHeartbeat(sender, { from: identity.voterId, to, broker: `${b2.address}:${identity.ports.mqtt}` });
  // A write needs both voters that are left.
  await write(b2, "still-a-voter");
  expect(await readdir(b2.directory.path)).not.toContain("quarantine");
});
