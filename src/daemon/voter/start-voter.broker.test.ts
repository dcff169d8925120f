/** A voter that cannot start leaves nothing open, and one that has stopped can start again in the same process, as after a rekey. */

import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { tokenSecret } from "#api/board-token.ts";
import { nodeResource, nodeSchema } from "#api/kinds/node.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import { addVoterUnlessRekeyed, readLastRekey } from "#apiserver/joining/rekey-fence.ts";
import { type WriteSnapshotOptions, writeSnapshot } from "#apiserver/operations/write-snapshot.ts";
import { successBody } from "#client/reply.ts";
import { fleetDate } from "#lib/dates.ts";
import { FleetClock } from "#lib/fleet-clock.ts";
import { newTokenCredential } from "#lib/join-token.ts";
import { silentLogger } from "#lib/logger.ts";
import type { Board } from "#platform/board/board.ts";
import { BoardCredentials } from "#platform/board/board-credentials.ts";
import { kubeconfigUser } from "#platform/host/clients/administrator.ts";
import { HttpsTransport, type HttpsTransportOptions } from "#platform/host/clients/https-transport.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { bramble } from "#platform/host/release.ts";
import { systemClock, systemRandom } from "#platform/host/system-clock.ts";
import { certificateSha256 } from "#platform/pki/fingerprint.ts";
import { createFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { rekeyAnswerSchema, rekeyPath } from "#protocol/rekey-exchange.ts";
import type { VoterId } from "#replication/ports.ts";
import type { Txn } from "#store/types.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { initFleet } from "../commands/init.ts";
import { joinFleet } from "../commands/join.ts";
import { requireFleetNotRunning } from "../commands/running-fleet.ts";
import { openCredentials } from "../rekey/board-rekeys.ts";
import { checkRekey, type RekeyContext } from "../rekey/check-rekey.ts";
import { commitRekey } from "../rekey/commit-rekey.ts";
import { followVoter } from "../rekey/follow-rekey.ts";
import { startVoter } from "./start-voter.ts";

const address = "127.0.0.1";
const waitMs = 30_000;

async function newVoter(): Promise<Board> {
  const [api = 0, mqtt = 0, telemetry = 0] = await freePorts(3, "0.0.0.0");
  const dataDir = await mkdtemp(join(tmpdir(), "bramble-start-voter-"));
  onTestFinished(() => rm(dataDir, { recursive: true }));
  const options = { dataDir, fleet: "home", podCidr: "10.42.0.0/16", name: "b1", address };
  await initFleet({ ...options, ports: { api, mqtt, telemetry, wireguard: 51820 } });
  const directory = new FleetDirectory(dataDir);
  return {
    identity: await directory.readIdentity(),
    credentials: new BoardCredentials(await directory.readPki()),
    directory,
    environment: { clock: systemClock, random: systemRandom, log: silentLogger },
    time: new FleetClock(systemClock, 0),
    history: { historyRevisions: 1_000, historyAgeMs: 60_000 },
    telemetry: { telemetryIntervalMs: 0, metered: false, homeAssistant: false, serverNames: [] },
    ingressPorts: { http: 0, https: 0 },
    staticPods: {},
  };
}

it("starts once its last port is free, and again after it has stopped", async () => {
  const board = await newVoter();
  const taken = createServer().listen(board.identity.ports.telemetry, "0.0.0.0");
  await once(taken, "listening");
  const { voterId } = board.identity;
  if (voterId === undefined) throw new Error("the founder of a fleet is a voter");
  const fail = (error: unknown) => {
    throw error;
  };

  await expect(startVoter(board, voterId, fail)).rejects.toThrow(`port ${board.identity.ports.telemetry}`);
  await once(taken.close(), "close");

  const transport = new HttpsTransport({
    server: `${address}:${board.identity.ports.api}`,
    ...board.credentials.current,
  });
  for (let start = 0; start < 2; start += 1) {
    const voter = await startVoter(board, voterId, fail);
    expect((await transport.request({ method: "GET", path: "/livez" })).status).toBe(200);
    await voter.stop();
  }
  transport.close();
});

/** A running fleet of one voter, which a test rekeys and restarts as `bramble run` does. */
async function fleetOfOne() {
  let board = await newVoter();
  const { directory, identity } = board;
  const start = async () => {
    if (identity.voterId === undefined) throw new Error("the founder of a fleet is a voter");
    const started = await startVoter(board, identity.voterId, (error) => expect.unreachable(String(error)));
    const findAccount = () =>
      started.client.find(serviceAccountResource, { namespace: "kube-system", name: "default" });
    await eventually("the voter leads", () => findAccount().catch(() => undefined), waitMs);
    return started;
  };
  let voter = await start();
  onTestFinished(() => voter.stop());
  const server = `${address}:${identity.ports.api}`;
  let administrator: Omit<HttpsTransportOptions, "server"> = await kubeconfigUser({ dataDir: directory.path });
  return {
    server,
    get board() {
      return board;
    },
    get voter() {
      return voter;
    },
    async addNode(name: string, kubeletVersion: string) {
      const node = { apiVersion: "v1", kind: "Node", metadata: { name }, status: { nodeInfo: { kubeletVersion } } };
      await voter.client.create(nodeResource, nodeSchema.parse(node));
    },
    /** Joins a plain board whose clock stands in 1970. */
    async join(name: string): Promise<Board> {
      const credential = newTokenCredential(systemRandom);
      const terms = { expiresMs: Date.now() + 3_600_000, voter: false, description: "" };
      const secret = tokenSecret(credential, terms);
      await voter.client.create(secretResource, secret);
      const token = { ...credential, caSha256: certificateSha256(administrator.caPem) };
      const own = new FleetDirectory(join(directory.path, name));
      await joinFleet({ server, token, voter: false, dataDir: own.path, ports: identity.ports, name, address });
      const clock = new FleetClock({ ...systemClock, now: () => fleetDate(0) }, 0);
      const files = { identity: await own.readIdentity(), credentials: await openCredentials(own) };
      return { ...board, ...files, directory: own, environment: { ...board.environment, clock }, time: clock };
    },
    /** `beforeRestart` runs while the state has the new keys, and the voter's files the former ones. */
    async rekey(beforeRestart?: () => Promise<void>): Promise<string> {
      const transport = new HttpsTransport({ ...administrator, server });
      const reply = await transport.request({ method: "POST", path: rekeyPath, body: {} });
      transport.close();
      administrator = rekeyAnswerSchema.parse(successBody(reply));
      await beforeRestart?.();
      await eventually("the voter has followed", () => board.credentials.superseded.aborted, waitMs);
      await voter.stop();
      board = { ...board, credentials: await openCredentials(directory) };
      voter = await start();
      return administrator.caPem;
    },
  };
}

it("after two rekeys, a board with a clock from 1970 follows, unless it has no Node", {
  timeout: 120_000,
}, async () => {
  const fleet = await fleetOfOne();
  const away = await fleet.join("away");
  const deleted = await fleet.join("deleted");
  await fleet.addNode("away", bramble.kubeletVersion);
  await fleet.rekey();
  const caPem = await fleet.rekey();
  await followVoter(away, address);
  expect((await openCredentials(away.directory)).current.caPem).toBe(caPem);
  await followVoter(deleted, address);
  expect((await openCredentials(deleted.directory)).current).toEqual(deleted.credentials.current);
});

it("a fleet is not rekeyed while a board could not follow", { timeout: 120_000 }, async () => {
  const fleet = await fleetOfOne();
  const checkAs = (changes: Partial<Board["identity"]>) => {
    const { board, voter } = fleet;
    const state = { store: voter.store } as RekeyContext["state"];
    return checkRekey({
      board: { ...board, identity: { ...board.identity, ...changes } },
      state,
      client: voter.client,
    });
  };
  await expect(checkAs({ sharedBroker: { url: "mqtts://127.0.0.1:1" } })).rejects.toThrow("meet at a shared broker");
  await expect(checkAs({ voterOnly: true })).rejects.toThrow("none of its voters is a board");
  await fleet.addNode("unknown", bramble.kubeletVersion);
  await expect(fleet.rekey()).rejects.toThrow("it has no record of the key of unknown");
});

it("a rekey fails if a voter is added between its check and its commit", { timeout: 120_000 }, async () => {
  const { board, voter } = await fleetOfOne();
  const { store, client } = voter;
  const member = { id: "b2.00000001" as VoterId, node: "b2", address };
  // Raft's configuration stays as it is, because no second voter runs.
  const joining = {
    addMember: async () => {},
    removeMember: async () => {},
    transact: (txn: Txn) => store.transact(txn),
  };
  async function transact(txn: Txn) {
    await addVoterUnlessRekeyed(joining, member, await readLastRekey(store.reader));
    return store.transact({ ...txn, mutations: [] });
  }
  const state = { id: store.self, store, replicated: { reader: store.reader, transact } } as RekeyContext["state"];
  await expect(commitRekey({ board, state, client })).rejects.toThrow("a voter was added");
});

it("no snapshot is saved halfway through a rekey, and no earlier one is restored beside the rekeyed fleet", {
  timeout: 120_000,
}, async () => {
  const fleet = await fleetOfOne();
  const header = { fleet: "home", caPem: fleet.board.credentials.current.caPem, apiServers: [fleet.server] };
  await fleet.rekey(async () => {
    const store = { reader: fleet.voter.store.reader, readBarrier() {}, snapshot: () => ({}) };
    const saving = writeSnapshot({ ...header, store } as unknown as WriteSnapshotOptions);
    await expect(saving).rejects.toThrow("changing to the fleet's new keys");
  });
  await expect(requireFleetNotRunning(header, [])).rejects.toThrow("the fleet home is still running");
  await requireFleetNotRunning({ ...header, caPem: (await createFleetAuthority("home")).caPem }, []);
});
