/** The board b1, which serves the files of the claim `shop/data` from a real directory, and the claim's objects. */
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import type { DiskCalls } from "#capabilities/volumes/board/disk-calls.ts";
import type { VolumeDirectories } from "#capabilities/volumes/board/volume-directories.ts";
import { boardDiskCalls } from "#capabilities/volumes/linux/board-disk-calls.ts";
import { serveFiles } from "#capabilities/volumes/linux/files/serve-files.ts";
import type { FilesBoard } from "#capabilities/volumes/linux/files/served-volume.ts";
import { messageOf } from "#lib/errors.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { removeTree } from "#platform/host/volumes/remove-tree.ts";
import { declaredFeatures } from "#previous-release/contract/declared-features.ts";
import { type BoardStream, BoardStreamError, type BoardStreams, type StreamRequest } from "#protocol/board-stream.ts";
import { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import type { TestHttps } from "#test/support/apiserver/test-https.ts";
import { testDirectories } from "../board/test-directories.ts";
import { volumeName } from "../board/volume-bench.ts";

export const benchClaim = { namespace: "shop", name: "data" };
export const benchClaimPath = "/api/v1/namespaces/shop/persistentvolumeclaims/data";
export const benchVolumePath = `/api/v1/persistentvolumes/${volumeName(1)}`;

export class FilesBench implements BoardStreams, AsyncDisposable {
  /** It has `disk`, and may get files that are outside the claim. */
  readonly scratch: string;
  readonly disk: string;
  readonly directory: string;
  readonly directories: VolumeDirectories;
  readonly calls: { -readonly [Name in keyof DiskCalls]: DiskCalls[Name] } = { ...boardDiskCalls };
  /** The volume as the board's slice has it. */
  volume: PersistentVolume | undefined;
  isOnline = true;
  /** The requests that the board is still working on. */
  readonly serving = new Set<Promise<void>>();

  private constructor(scratch: string) {
    this.scratch = scratch;
    this.disk = join(scratch, "volumes");
    this.directory = join(this.disk, volumeName(1));
    const volumes = () => (this.volume === undefined ? [] : [this.volume]);
    this.directories = testDirectories(this.disk, { calls: this.calls, clock: systemClock, volumes });
  }

  static async open(): Promise<FilesBench> {
    return new FilesBench(await mkdtemp(join(tmpdir(), "bramble-files-")));
  }

  /** Creates the objects and the directory. The namespace and the Node may exist already. */
  async install({ fleet }: TestHttps): Promise<void> {
    await fleet.send("POST", "/api/v1/namespaces", { metadata: { name: benchClaim.namespace } });
    await fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b1" } });
    const node = (await fleet.get("/api/v1/nodes/b1")).body;
    const status = { ...node.status, declaredFeatures };
    await fleet.send("PUT", "/api/v1/nodes/b1/status", { ...node, status });
    const name = volumeName(1);
    const common = { accessModes: ["ReadWriteOnce"], storageClassName: "" };
    const claim = await fleet.send("POST", "/api/v1/namespaces/shop/persistentvolumeclaims", {
      metadata: benchClaim,
      spec: { ...common, resources: { requests: { storage: "1Gi" } }, volumeName: name },
    });
    const onBoard = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["b1"] }] };
    const volume = await fleet.send("POST", "/api/v1/persistentvolumes", {
      metadata: { name, labels: { "bramble.io/board": "b1" } },
      spec: {
        ...common,
        capacity: { storage: "1Gi" },
        local: { path: `/var/lib/bramble/volumes/${name}` },
        nodeAffinity: { required: { nodeSelectorTerms: [onBoard] } },
        claimRef: { ...benchClaim, uid: claim.body.metadata.uid },
      },
    });
    this.volume = persistentVolumeResource.schema.parse(volume.body);
    await this.directories.open(this.directory);
    await this.directories.create(this.volume, this.directory);
  }

  /** Joins two real ends of a stream, with their flow control. */
  async open(node: string, request: StreamRequest, signal: AbortSignal): Promise<BoardStream> {
    if (!this.isOnline || request.type !== "volumeFiles")
      throw new BoardStreamError("Unavailable", `board ${node} is not connected to the fleet`);
    const ended = new AbortController();
    const deliver = (from: StreamEndpoint, to: StreamEndpoint) => {
      for (let message = from.nextMessage(); message !== undefined; message = from.nextMessage()) to.receive(message);
    };
    const common = { id: 1, peer: "the other end", nowMs: () => 0, onOver() {} };
    const voter: StreamEndpoint = new StreamEndpoint({
      ...common,
      open: { node, request },
      onReady: () => setImmediate(deliver, voter, board),
    });
    const board: StreamEndpoint = new StreamEndpoint({
      ...common,
      onReady: () => setImmediate(deliver, board, voter),
      onEnd: () => ended.abort(new Error("the stream has ended")),
    });
    // The board's end is made for the `open` frame, and does not read it.
    voter.nextMessage();
    signal.addEventListener("abort", () => voter.close());
    const serving = serveFiles(this.#board(), board, request, ended.signal).then(
      () => board.end({ type: "closed" }),
      (thrown: unknown) => board.end({ type: "failed", reason: "Internal", message: messageOf(thrown) }),
    );
    this.serving.add(serving);
    void serving.then(() => this.serving.delete(serving));
    await voter.opened;
    return voter;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.serving);
    await removeTree(this.scratch);
  }

  #board(): FilesBoard {
    return {
      node: "b1",
      clock: systemClock,
      directories: this.directories,
      slice: () => ({ persistentVolume: () => this.volume, claim: () => undefined }),
      isInStep: () => true,
      findSiteSource: () => undefined,
      onError: (error) => void Promise.reject(error),
    };
  }
}
