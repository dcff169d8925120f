/** The leader saves a project whose claims are on several boards, with real streams and the real restic. */
import { execFileSync } from "node:child_process";
import { mkdir, mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { ownBoardLabel } from "#api/rules/volumes/per-board-claims.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { runReader } from "#capabilities/board-jobs/contract/run-data.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { runControllers } from "#controllers/start-controllers.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { removeTree } from "#platform/host/volumes/remove-tree.ts";
import { type BoardStream, BoardStreamError, type StreamRequest } from "#protocol/board-stream.ts";
import { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";
import { VolumeBench, volumeName } from "#test/support/capabilities/volumes/board/volume-bench.ts";
import { makeClaim, makeVolume } from "#test/support/client/objects.ts";
import { startS3Server } from "#test/support/s3-server.ts";
import { startSshServer } from "#test/support/ssh-server.ts";
import { areSavedAtOneMoment, parseBackups } from "../contract/backup-catalogue.ts";
import { type BackupJob, backupJobSchema, type Repository } from "../contract/backup-jobs.ts";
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
let jobs: { readonly node: string; readonly job: BackupJob }[];
/** This board saves without waiting for the other. */
let loneBoard: string | undefined;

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
  const write = voter.write.bind(voter);
  const withoutField = (bytes: Uint8Array) => Buffer.from(Buffer.from(bytes).toString().replace(',"isJoint":true', ""));
  return Object.assign(voter, {
    write(channel: 0, bytes: Uint8Array) {
      if (channel === 0) jobs.push({ node, job: backupJobSchema.parse(JSON.parse(Buffer.from(bytes).toString())) });
      return write(channel, node === loneBoard ? withoutField(bytes) : bytes);
    },
  });
}

async function backUp(address = join(scratch, "backups"), login: Repository["credentials"] = {}) {
  const credentials = { password: "horse", ...login };
  await create("/api/v1/namespaces/kube-system/secrets", { metadata: { name: "backups" }, stringData: credentials });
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
  const repository = { address, place: address, allowSystemDisk: true, credentials };
  await using restic = await Restic.open(repository, "joint-reader", ending.signal);
  const [backup = expect.unreachable()] = parseBackups((await listSnapshots(restic, 120_000)).snapshots);
  const { message } = status.conditions.find(({ type }: Loose) => type === "BackedUp");
  return { backup, message, claims: status.claims, boards: status.boards, repository };
}

beforeEach(async () => {
  scratch = await mkdtemp(join(tmpdir(), "bramble-joint-backup-"));
  api = await TestApi.open();
  ending = new AbortController();
  benches = [];
  pauses = [];
  jobs = [];
  loneBoard = undefined;
  for (const number of [1, 2]) await addBoard(number);
  const client = new ApiClient(api.api.asTransport(administrator));
  const environment = { clock: api.clock, random: seededRandom(1), log: silentLogger };
  const context = { ...environment, client, informers: new SharedInformers(client, environment) };
  const ports = {
    boards: { open },
    node: "b1",
    fleet: "home",
    authority: "ca",
    rekey: undefined,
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

it(
  "with a board that pauses alone, both claims are saved, and the backup says that they are apart",
  slowly,
  async () => {
    loneBoard = "b2";
    const { backup, message } = await backUp();
    expect(message).toContain("not from one moment with the rest of its application, because b2 did not pause");
    expect([backup.claims.length, backup.groups, areSavedAtOneMoment(backup, keys)]).toEqual([2, [keys], false]);
  },
);

it("while a board is away, the other claim is saved, and says so", slowly, async () => {
  boards.delete("b2");
  const { backup, claims } = await backUp();
  expect(backup.claims.map(({ claim }) => claim)).toEqual([keys[0]]);
  expect(claims).toMatchObject([
    { message: expect.stringContaining("because default/data-2 was not saved") },
    { reason: "BoardAway" },
  ]);
});

describe("the boards' own claims", () => {
  /** b1 has the repository, and its claim is an ordinary one. Returns what b2 and b3 were given. */
  async function backUpOwnClaims(address?: string, login?: Repository["credentials"]) {
    await addBoard(3);
    const mergePatch = (path: string, body: object) => api.send("PATCH", path, body, "application/merge-patch+json");
    for (const number of [2, 3]) {
      const metadata = { labels: { [ownBoardLabel]: `b${number}` } };
      await mergePatch(`/api/v1/namespaces/default/persistentvolumeclaims/data-${number}`, { metadata });
      const conditions = [{ type: "Ready", status: "True" }];
      await mergePatch(`/api/v1/nodes/b${number}/status`, { status: { conditions } });
    }
    const { backup, message, boards, repository } = await backUp(address, login);
    expect([message, boards]).toEqual(["the fleet's state and 3 claims are saved", undefined]);
    expect(backup.claims.map(({ board }) => board).sort()).toEqual(["b2", "b3", undefined]);

    const received = jobs.filter(({ node }) => node === "b2").map(({ job }) => job.repository.credentials);
    expect(received).toHaveLength(1);
    // The thief of b2 has the files of all repositories too.
    const listAsThief = async (below: string) => {
      const stolen = { ...repository, address: repository.address + below, credentials: received[0] ?? {} };
      await using restic = await Restic.open(stolen, "joint-reader", ending.signal);
      return await listSnapshots(restic, 120_000);
    };
    const { snapshots } = await listAsThief("/board-b2");
    expect(new Set(snapshots.map(({ tags }) => tags?.at(-1)))).toEqual(new Set(["claim=default/data-2"]));
    for (const other of ["", "/board-b3"])
      await expect(listAsThief(other)).rejects.toMatchObject({ reason: "WrongPassword" });
    return repository.address;
  }

  it("on a disk, are closed to other boards, and open to the owner with plain restic", slowly, async () => {
    const address = await backUpOwnClaims();
    const served = jobs.flatMap(({ job }) => (job.type === "serve" ? job.repository : []));
    const places = jobs.filter(({ node }) => node === "b2").map(({ job }) => job.repository.place);
    expect(served.filter(({ place }) => places.includes(place))).toMatchObject([{ address: `${address}/board-b2` }]);

    // The recipe of the guide, after a change of the password.
    const recipe = `echo staple >password; RESTIC_PASSWORD=horse restic -r ${address} key passwd --new-password-file password >&2
      key=$(restic -r ${address} -p password cat masterkey -q | sed -n 's/.*"encrypt": "\\(.*\\)".*/\\1/p')
      printf %s b3 | openssl dgst -sha256 -hmac "$key" -r | cut -c1-64 >password-b3
      restic -r ${address}/board-b3 -p password-b3 dump latest /${volumeName(3)}/note`;
    const env = { ...process.env, RESTIC_CACHE_DIR: join(scratch, "cache") };
    expect(execFileSync("sh", ["-ec", recipe], { cwd: scratch, env, stdio: "pipe" }).toString()).toBe("before");
  });

  it("in a bucket, are closed to other boards", { ...slowly, tags: ["long"] }, async () => {
    const s3 = await startS3Server();
    onTestFinished(() => s3[Symbol.dispose]());
    await backUpOwnClaims(s3.address, { "access-key-id": "key-id", "secret-access-key": "secret", region: "local" });
  });

  it("on an SFTP server, are closed to other boards", { ...slowly, tags: ["long"] }, async () => {
    await mkdir(join(scratch, "sshd"));
    using server = await startSshServer(join(scratch, "sshd"), "127.0.0.1", ["Subsystem=sftp internal-sftp"]);
    await backUpOwnClaims(`sftp://root@127.0.0.1:${server.port}/${scratch}/nas`, server.secret);
  });
});
