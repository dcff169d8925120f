/** The leader saves a project whose two claims are on two boards, with real streams and the real restic. */

import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { administrator, type Loose, TestApi } from "../../../../test/support/apiserver/test-api.ts";
import { VolumeBench, volumeName } from "../../../../test/support/capabilities/volumes/board/volume-bench.ts";
import { makeClaim, makeVolume } from "../../../../test/support/client/objects.ts";
import { composeProjectLabel } from "../../../api/rules/applications/application-ref.ts";
import { runtimeTimeZone } from "../../../api/rules/cron-job/time-zone.ts";
import { nodeAffinityForBoard } from "../../../api/rules/volumes/volume-board.ts";
import { ApiClient } from "../../../client/api-client.ts";
import { SharedInformers } from "../../../client/shared-informers.ts";
import { runControllers } from "../../../controllers/start-controllers.ts";
import { silentLogger } from "../../../lib/logger.ts";
import { seededRandom } from "../../../lib/random.ts";
import { removeTree } from "../../../platform/host/volumes/remove-tree.ts";
import { type BoardStream, BoardStreamError, type StreamRequest } from "../../../protocol/board-stream.ts";
import { StreamEndpoint } from "../../../protocol/board-streams/stream-endpoint.ts";
import { runReader } from "../../board-jobs/contract/run-data.ts";
import { areSavedAtOneMoment, parseBackups } from "../contract/backup-catalogue.ts";
import { backupScheduleController } from "../leader/schedule-controller.ts";
import { listSnapshots } from "./restic/repository-work.ts";
import { Restic } from "./restic/restic.ts";
import { SharedCache } from "./restic/shared-cache.ts";
import { type BackupBoard, serveBackupJob } from "./serve-backup-job.ts";

const keys = ["default/data-1", "default/data-2"];
const slowly = { timeout: 300_000 };
const boards = new Map<string, BackupBoard>();
let scratch: string;
let api: TestApi;
let ending: AbortController;
let benches: VolumeBench[];
let pauses: string[];
/** This board drops the field that release 0.8.0 does not know. */
let olderBoard: string | undefined;

async function create(path: string, object: object): Promise<void> {
  const { status, body } = await api.send("POST", path, JSON.parse(JSON.stringify(object)));
  expect(status, body.message).toBe(201);
}

async function addBoard(number: number): Promise<void> {
  const node = `b${number}`;
  const bench = new VolumeBench(join(scratch, node));
  benches.push(bench);
  bench.start();
  await bench.create(number, "before");
  const runWhilePaused: BackupBoard["volumes"]["runWhilePaused"] = async (_, lastPass) => {
    await writeFile(join(bench.directoryOf(number), "note"), "just before the pause");
    pauses.push("pause");
    return lastPass().finally(() => pauses.push("resume"));
  };
  const volumes = {
    directories: bench.directories,
    isUsed: () => false,
    isMounted: async () => false,
    holdPaths: () => expect.unreachable(),
    runWhilePaused,
  };
  const id = `joint-${process.pid}-${node}`;
  const cache = new SharedCache(id);
  boards.set(node, { node, volumes, dataDirectory: scratch, id, cache, meshAddress: () => "127.0.0.1" });
  const name = volumeName(number);
  const unstored = { uid: undefined, resourceVersion: undefined };
  const claimRef = { namespace: "default", name: `data-${number}` };
  await create("/api/v1/nodes", { metadata: { name: node } });
  const spec = { local: { path: name }, claimRef, nodeAffinity: nodeAffinityForBoard(node) };
  const labels = { "bramble.io/board": node };
  await create("/api/v1/persistentvolumes", makeVolume(name, { metadata: { ...unstored, labels }, spec }));
  const metadata = { ...unstored, labels: { [composeProjectLabel]: "shop" } };
  const claim = makeClaim(claimRef.name, { metadata, spec: { volumeName: name } });
  await create("/api/v1/namespaces/default/persistentvolumeclaims", claim);
}

async function open(node: string, request: StreamRequest): Promise<BoardStream> {
  const board = boards.get(node);
  if (board === undefined) throw new BoardStreamError("Unavailable", "away");
  const deliver = () =>
    setImmediate(() => {
      for (let sent = voter.nextMessage(); sent !== undefined; sent = voter.nextMessage()) served.receive(sent);
      for (let sent = served.nextMessage(); sent !== undefined; sent = served.nextMessage()) voter.receive(sent);
    });
  const common = { id: 1, nowMs: () => 0, onReady: deliver, onOver: () => {} };
  const voter: StreamEndpoint = new StreamEndpoint({ ...common, peer: node, open: { node, request } });
  const served: StreamEndpoint = new StreamEndpoint({ ...common, peer: "the voter" });
  voter.nextMessage();
  const closed = new AbortController();
  void served.ended.then(() => closed.abort(new Error("the stream has ended")));
  serveBackupJob(board, served, closed.signal).catch(() => {});
  if (node !== olderBoard) return voter;
  const write = voter.write.bind(voter);
  const withoutField = (bytes: Uint8Array) => Buffer.from(Buffer.from(bytes).toString().replace(',"isJoint":true', ""));
  return Object.assign(voter, { write: (channel: 0, bytes: Uint8Array) => write(channel, withoutField(bytes)) });
}

async function backUp() {
  const address = join(scratch, "backups");
  const spec = { repository: address, board: "b1", allowSystemDisk: true, secretName: "backups" };
  await create("/apis/bramble.io/v1/backupschedules", { metadata: { name: "nightly" }, spec });
  const status: Loose = await vi.waitUntil(
    async () => {
      api.clock.advance(200);
      const { status } = (await api.get("/apis/bramble.io/v1/backupschedules/nightly")).body;
      return status?.conditions?.some(({ type }: Loose) => type === "BackedUp") && status;
    },
    { timeout: 240_000, interval: 200 },
  );
  const repository = { address, place: address, allowSystemDisk: true, credentials: { password: "horse" } };
  await using restic = await Restic.open(repository, "joint-reader", ending.signal);
  const [backup = expect.unreachable()] = parseBackups((await listSnapshots(restic, 120_000)).snapshots);
  const { message } = status.conditions.find(({ type }: Loose) => type === "BackedUp");
  return { backup, message, claims: status.claims };
}

beforeEach(async () => {
  scratch = await mkdtemp(join(tmpdir(), "bramble-joint-backup-"));
  api = await TestApi.open();
  ending = new AbortController();
  benches = [];
  pauses = [];
  olderBoard = undefined;
  for (const number of [1, 2]) await addBoard(number);
  const secret = { metadata: { name: "backups" }, stringData: { password: "horse" } };
  await create("/api/v1/namespaces/kube-system/secrets", secret);
  const client = new ApiClient(api.api.asTransport(administrator));
  const environment = { clock: api.clock, random: seededRandom(1), log: silentLogger };
  const context = { ...environment, client, informers: new SharedInformers(client, environment) };
  const ports = {
    boards: { open },
    node: "b1",
    fleet: "home",
    authority: "ca",
    rekey: undefined,
    timeZones: runtimeTimeZone,
    timeMs: () => api.clock.nowMs(),
    takeState: async () => ({ parts: [Buffer.from("state")], keys: undefined }),
  };
  void runControllers(context, [backupScheduleController(context, ports, () => undefined, runReader)], ending.signal);
});

afterEach(async () => {
  ending.abort(new Error("the test has ended"));
  for (const bench of benches) await bench.stop();
  await removeTree(scratch);
});

it("no board resumes its writers before the other has paused", slowly, async () => {
  const { backup, message } = await backUp();
  expect(message).toBe("the fleet's state and 2 claims are saved");
  expect(pauses).toEqual(["pause", "pause", "resume", "resume"]);
  expect([backup.groups, areSavedAtOneMoment(backup, keys)]).toEqual([[keys], true]);
});

it("with a board of 0.8.0, both claims are saved, and the backup says that they are apart", slowly, async () => {
  olderBoard = "b2";
  const { backup, message } = await backUp();
  expect(message).toContain("not from one moment with the rest of its application, because b2 did not pause");
  expect([backup.claims.length, backup.groups, areSavedAtOneMoment(backup, keys)]).toEqual([2, [keys], false]);
});

it("while a board is away, the other claim is saved, and says so", slowly, async () => {
  boards.delete("b2");
  const { backup, claims } = await backUp();
  expect(backup.claims.map(({ claim }) => claim)).toEqual([keys[0]]);
  expect(claims).toMatchObject([
    { message: expect.stringContaining("because default/data-2 was not saved") },
    { reason: "BoardAway" },
  ]);
});
