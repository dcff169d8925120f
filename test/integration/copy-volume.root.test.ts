/** `bramble volume` from the command line to the boards' disks: a real API server, real archives, and no messages. */

import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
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
import { setTimeout } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { archiveServers } from "#capabilities/volumes/board/archives/serve-archive.ts";
import { checkVolumeFile, transferArchive } from "#capabilities/volumes/linux/copy-volume.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import { tarArchiver } from "#platform/host/volumes/tar-archiver.ts";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { type BoardStream, BoardStreamError, type BoardStreams } from "#protocol/board-stream.ts";
import type { VoterId } from "#replication/ports.ts";
import { openStream, type StreamBench } from "#test/support/agent/stream-bench.ts";
import { podObject } from "#test/support/agent/test-board.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";
import { testDirectories } from "#test/support/capabilities/volumes/board/test-directories.ts";
import { leadMoves, passTime } from "#test/support/capabilities/volumes/leader/moving-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";

const volume = "pvc-1";
let home: string;
let https: TestHttps;
let used: string[];
let term: AbortController;
const at = (path: string) => join(home, path);
const pvs = "/api/v1/persistentvolumes";
const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
const pods = "/api/v1/namespaces/default/pods";

/** A board's end of the streams, on a directory of its own. */
function board(name: string): StreamBench {
  const clock = new VirtualClock();
  return {
    clock,
    runtime: new SimulatedRuntime({ clock, images: [] }),
    dialler: { dial: () => Promise.reject(new Error("nothing is dialled")) },
    pod: podObject("web"),
    servers: archiveServers({
      directories: testDirectories(at(`${name}/volumes`)),
      archiver: tarArchiver,
      isUsed: () => used.includes(name),
      isHere: () => false,
    }),
  };
}

async function send(method: "POST" | "PUT", path: string, body: object): Promise<void> {
  const reply = await https.fleet.send(method, path, body);
  if (reply.status >= 300) throw new Error(JSON.stringify(reply.body));
}

beforeEach(async () => {
  home = mkdtempSync(join(tmpdir(), "bramble-copy-"));
  used = [];
  const benches = new Map(["b1", "b2"].map((name) => [name, board(name)]));
  const boards: BoardStreams = {
    async open(node, request): Promise<BoardStream> {
      const bench = benches.get(node);
      if (bench === undefined) throw new BoardStreamError("Unavailable", `board ${node} is not connected`);
      const { stream } = openStream(bench, request);
      const end = await stream.opened;
      if (end?.type === "failed") throw new BoardStreamError(end.reason, end.message);
      return stream;
    },
  };
  https = await TestHttps.open(0, new MetricRegistry(), boards);
  term = new AbortController();
  leadMoves(https.fleet, term.signal, boards);
  const { authority, server } = https;
  const { keyPem, csrPem } = await createKeyAndCsr("b1");
  const voter = { csrPem, fleet: "test", node: "b1", address: "127.0.0.1", voter: "b1.00000001" as VoterId };
  server.setTls({ certPem: await authority.signBoard(voter), keyPem, caPem: authority.caPem });
  const encoded = (pem: string) => Buffer.from(pem).toString("base64");
  const config = {
    clusters: [
      {
        name: "test",
        cluster: {
          server: `https://127.0.0.1:${server.port}`,
          "certificate-authority-data": encoded(authority.caPem),
        },
      },
    ],
    users: [
      {
        name: "admin",
        user: {
          "client-certificate-data": encoded(https.administrator.cert),
          "client-key-data": encoded(https.administrator.key),
        },
      },
    ],
    contexts: [{ name: "test", context: { cluster: "test", user: "admin" } }],
    "current-context": "test",
  };
  writeFileSync(at("kubeconfig"), JSON.stringify(config));

  for (const name of ["b1", "b2"]) {
    const node = { metadata: { name } };
    await send("POST", "/api/v1/nodes", node);
    const conditions = [{ type: "Ready", status: "True" }];
    await send("PUT", `/api/v1/nodes/${name}/status`, { ...node, status: { conditions } });
    mkdirSync(at(`${name}/volumes`), { recursive: true });
  }
  const storage = { storage: "1Gi" };
  const inValues = { key: "kubernetes.io/hostname", operator: "In", values: ["b1"] };
  await send("POST", pvs, {
    metadata: { name: volume, labels: { "bramble.io/board": "b1" } },
    spec: {
      capacity: storage,
      accessModes: ["ReadWriteOnce"],
      local: { path: volume },
      claimRef: { namespace: "default", name: "data" },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [inValues] }] } },
    },
  });
  await send("POST", claims, {
    metadata: { name: "data" },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: storage }, volumeName: volume },
  });
  fill(at(`b1/volumes/${volume}`));
});
afterEach(async () => {
  term.abort(new Error("the test has ended"));
  await https.server.close();
  rmSync(home, { recursive: true });
});

/** Everything that a copy must keep. */
function fill(directory: string): void {
  mkdirSync(directory);
  const script = `
    chmod 2775 . && chown 472:1472 .
    mkdir -p deep/er && echo text > deep/er/file && ln deep/er/file link && ln -s deep/er/file symbolic
    chown 1000:1001 deep/er/file && chmod 4710 deep/er/file && touch -d 2001-02-03T04:05:06.789Z deep/er/file
    truncate --size 64M sparse && echo end >> sparse
    mkfifo pipe && echo new > "a name
with a line feed"
    python3 -c 'import os; os.setxattr("link", "user.colour", b"red")'
    touch -d 2002-02-03 deep deep/er .`;
  execFileSync("sh", ["-ec", script], { cwd: directory });
}

/** Names, types, modes, owners, sizes, links, times, blocks and attributes. */
function listing(directory: string): string {
  const found = execFileSync("find", [".", "-printf", "%p %y %m %U:%G %s %n %l %T@\\n"], { cwd: directory });
  const attribute = execFileSync("python3", ["-c", 'import os; print(os.getxattr("link", "user.colour"))'], {
    cwd: directory,
  });
  const lines = found.toString().split("\n");
  return `${lines.map(withoutDirectorySize).sort().join("\n")}\n${attribute}`;
}

/** The size of a directory belongs to its file system. */
function withoutDirectorySize(line: string): string {
  return line.replace(/^(\S+ d \d+ \d+:\d+) \d+/, "$1");
}

/** `meanwhile` happens whenever the command pauses, and `beforeTransfer` before each attempt at a transfer. */
function bramble(words: readonly string[], meanwhile = async () => {}, beforeTransfer = async () => {}) {
  let transfer: Promise<unknown> = Promise.resolve();
  const connect = async () => connectionTo(https.fleet.api.asTransport(administrator));
  return brambleCommand(["volume", ...words], {
    async meanwhile(delayMs) {
      // A transfer takes real time, in which no virtual time may pass.
      await transfer.catch(() => {});
      await passTime(https.fleet, delayMs);
      // The leader's archives take real time.
      if (words[0] === "move") await setTimeout(10);
      await meanwhile();
    },
    actions: {
      connect,
      checkVolumeFile,
      transferArchive(_, request, progress, signal) {
        const files = { dataDir: home, kubeconfig: at("kubeconfig") };
        const running = beforeTransfer().then(() => transferArchive(files, request, progress, signal));
        transfer = running;
        return running;
      },
    },
  });
}

const annotations = async () => (await https.fleet.send("GET", `${claims}/data`)).body.metadata.annotations;

describe("a volume", () => {
  it("moves to another board with everything that is in it, while its pod is stopped", async () => {
    const before = listing(at(`b1/volumes/${volume}`));
    await send("POST", pods, {
      metadata: {
        name: "web",
        ownerReferences: [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web", uid: "1", controller: true }],
      },
      spec: {
        nodeName: "b1",
        containers: [{ name: "main", image: "busybox" }],
        volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
      },
    });
    let marked: unknown;
    const { code, out, err } = await bramble(["move", "data", "--to", "b2", "--archive"], async () => {
      if ((await https.fleet.get(`${pods}/web`)).body.metadata?.deletionTimestamp === undefined) return;
      marked ??= await annotations();
      await https.fleet.send("DELETE", `${pods}/web`, { gracePeriodSeconds: 0 });
    });
    expect({ code, out, err }).toEqual({
      code: 0,
      out: "The volume of data has moved from b1 to b2.\n",
      err: "pod/web stopped\n",
    });
    expect(marked).toMatchObject({ "bramble.io/copying": "moving to b2" });
    expect(await annotations()).toBeUndefined();
    expect(listing(at(`b2/volumes/${volume}`))).toBe(before);
    expect(
      Number(
        execFileSync("du", ["-sk", at(`b2/volumes/${volume}`)])
          .toString()
          .split("\t")[0],
      ),
    ).toBeLessThan(1024);
    expect(readdirSync(at("b1/volumes"))).toEqual([".trash"]);
    expect(readdirSync(at("b1/volumes/.trash")).filter((name) => name.endsWith(volume))).toHaveLength(1);
    const moved = (await https.fleet.send("GET", `${pvs}/${volume}`)).body;
    expect(moved.metadata.labels).toEqual({ "bramble.io/board": "b2" });
    expect(JSON.stringify(moved.spec.nodeAffinity)).toContain('"values":["b2"]');
  });

  it("stays where it is if anything goes wrong", async () => {
    expect((await bramble(["move", "data", "--to", "b9"])).err).toMatch(/"b9" not found/);
    renameSync(at(`b1/volumes/${volume}`), at("aside"));
    const { code, err } = await bramble(["move", "data", "--to", "b2", "--archive"]);
    expect(code).toBe(1);
    expect(err.trimEnd().split("\n")).toEqual(['bramble: this board has no data of persistentvolume "pvc-1"']);
    expect(await annotations()).toBeUndefined();
    expect((await https.fleet.send("GET", `${pvs}/${volume}`)).body.metadata.labels).toEqual({
      "bramble.io/board": "b1",
    });
    expect(readdirSync(at("b2/volumes"))).toEqual([]);
  });

  it("waits until its board has ended the pods that the API no longer has", async () => {
    used = ["b1"];
    const file = at("data.tar");
    let attempts = 0;
    const { code } = await bramble(["save", "data", file], undefined, async () => {
      expect(existsSync(file)).toBe(false);
      if (++attempts === 2) used = [];
    });
    expect([code, attempts]).toEqual([0, 2]);
  });

  it("is neither saved nor replaced if its hold is removed during the transfer", async () => {
    const release = async () => {
      await https.fleet.send(
        "PATCH",
        `${claims}/data`,
        { metadata: { annotations: null } },
        "application/merge-patch+json",
      );
    };
    const file = at("data.tar");
    expect([(await bramble(["save", "data", file], undefined, release)).code, existsSync(file)]).toEqual([1, false]);
    await bramble(["save", "data", file]);
    const changed = at(`b1/volumes/${volume}/link`);
    writeFileSync(changed, "changed");
    expect((await bramble(["restore", "data", file], undefined, release)).code).toBe(1);
    expect(readFileSync(changed, "utf8")).toBe("changed");
  });

  it("is saved to a file and restored from it, on another board if its own is lost", async () => {
    const directory = at(`b1/volumes/${volume}`);
    const before = listing(directory);
    const file = at("data.tar");
    expect((await bramble(["save", "data", file])).out).toContain(`${file} holds the volume of data`);
    expect((await bramble(["save", "data", file])).err).toContain("already exists");
    const sum = createHash("sha256").update(readFileSync(file)).digest("hex");
    expect(readFileSync(`${file}.sha256`, "utf8")).toBe(`${sum}  data.tar\n`);
    writeFileSync(join(directory, "link"), "changed");
    expect((await bramble(["restore", "data", file])).err).toBe("");
    expect(listing(directory)).toBe(before);
    rmSync(directory, { recursive: true });
    const giveLeaderTime = () => setTimeout(10);
    expect((await bramble(["restore", "data", file, "--to", "b2"], giveLeaderTime)).err).toBe("");
    expect(listing(at(`b2/volumes/${volume}`))).toBe(before);
  });

  it("is not replaced by a damaged or incomplete file", async () => {
    const file = at("data.tar");
    await bramble(["save", "data", file]);
    const bytes = readFileSync(file);
    const flipped = Buffer.from(bytes);
    flipped[1500] = (bytes[1500] ?? 0) ^ 1;
    writeFileSync(file, flipped);
    expect((await bramble(["restore", "data", file])).err).toContain("data.tar is damaged");
    rmSync(`${file}.sha256`);
    writeFileSync(file, bytes.subarray(0, bytes.length / 2));
    expect((await bramble(["restore", "data", file])).err).toContain("is not a complete tar file");
    expect(readFileSync(at(`b1/volumes/${volume}/link`), "utf8")).toBe("text\n");
    await expect.poll(() => readdirSync(at("b1/volumes"))).toEqual([volume]);
  });
});
