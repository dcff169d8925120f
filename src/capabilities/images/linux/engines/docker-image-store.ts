/** Implements `ImageStore` for Docker, with its classic image store or with containerd's. */
import { type ClientRequest, type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { z } from "zod";
import { ImageRefusedError } from "#agent/ports/images.ts";
import { RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { callEngine, callIgnoringStatuses, translateError } from "#platform/docker/docker-errors.ts";
import { finishProgress } from "#platform/docker/docker-progress.ts";
import { imageDirectory } from "#platform/docker/engine-disk.ts";
import { EngineTraits, unpacksZstd, usesContainerdStore } from "#platform/docker/engine-traits.ts";
import { loadDockerode } from "#platform/docker/load-dockerode.ts";
import { readDiskSpace } from "#platform/host/measurements/disk-space.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { writeChunk } from "#platform/http/http-exchange.ts";
import type { Chunks, ImageStore } from "../../board/ports.ts";

const listedSchema = z.array(
  z.object({
    Id: z.string(),
    RepoTags: z.array(z.string()).catch([]),
    Created: z.number().catch(0),
    Size: z.number().catch(0),
  }),
);
const layersSchema = z.object({ RootFS: z.object({ Layers: z.array(z.string()).catch([]) }) });
const refusalSchema = z.object({ message: z.string() });
/** With less free space than this, an engine failure is blamed on the full disk. */
const fullBytes = 16 * 2 ** 20;

export function dockerImageStore(socketPath: string): ImageStore {
  const docker = loadDockerode(socketPath);
  const traits = new EngineTraits(docker);
  const listed = () => callEngine(async () => listedSchema.parse(await docker.listImages()));
  const directory = () => callEngine(async () => imageDirectory(await traits.info()));
  const createTestContainer = (name: string) => {
    const HostConfig = { NetworkMode: "none" };
    return docker.createContainer({ name: testContainerName(name), Image: name, Entrypoint: ["none"], HostConfig });
  };

  /** Runs `work`, and distinguishes a refused image from an unreachable engine or a full disk. */
  async function detectRefusal(work: () => Promise<unknown>, signal?: AbortSignal): Promise<void> {
    try {
      await work();
    } catch (thrown) {
      const error = translateError(thrown);
      if (signal?.aborted === true || error instanceof RuntimeUnavailableError) throw error;
      const isFull =
        /no space left/i.test(error.message) || (await readDiskSpace(await directory())).freeBytes < fullBytes;
      throw isFull
        ? new Error("no space left on device", { cause: thrown })
        : new ImageRefusedError(error.message, { cause: thrown });
    }
  }

  return {
    names: async () => (await listed()).flatMap(({ RepoTags }) => RepoTags),

    async layerChains() {
      const chains: string[][] = [];
      await inParallel(await listed(), 4, async ({ Id }) => {
        const found = await callIgnoringStatuses([404], () => docker.getImage(Id).inspect());
        chains.push(layersSchema.safeParse(found).data?.RootFS.Layers ?? []);
      });
      return chains;
    },

    listNewestFirst: async () =>
      (await listed())
        .toSorted((one, other) => other.Created - one.Created)
        .map(({ RepoTags, Size }) => ({ names: RepoTags, sizeBytes: Size })),

    // Unlike a saved image, a container's export has all files on the containerd store, and Docker streams it.
    async *readFiles(name, signal) {
      const { id } = await callEngine(() => createTestContainer(name));
      const sent = request({ socketPath, path: `/containers/${id}/export`, agent: false, signal }).end();
      try {
        const response = await awaitResponse(sent);
        if (response.statusCode !== 200) throw await readRefusal(response);
        yield* response;
      } finally {
        sent.destroy();
      }
    },

    unpacksZstd: () => callEngine(async () => unpacksZstd(await traits.connect())),

    async load(archive, signal) {
      let unread: { readonly error: unknown } | undefined;
      async function* readArchive(): Chunks {
        try {
          yield* archive;
        } catch (error) {
          unread = { error };
          throw error;
        }
      }
      // An error from the archive's source does not count as a refusal by the engine.
      await detectRefusal(() => postArchive(socketPath, readArchive(), signal), signal).catch((thrown: unknown) => {
        throw unread === undefined ? thrown : unread.error;
      });
    },

    // The containerd store lists an image even if unpacking failed. Creating a container reveals the failure.
    check: (name) =>
      detectRefusal(async () => {
        if (!usesContainerdStore(await traits.info())) return docker.getImage(name).inspect();
        return createTestContainer(name);
      }),

    // Docker's classic image store does not flush its files, so sync the whole file system.
    flush: async () => void (await runLongCommand(["sync", "--file-system", await directory()])),

    async tag(image, name) {
      const colon = name.lastIndexOf(":");
      await callEngine(() => docker.getImage(image).tag({ repo: name.slice(0, colon), tag: name.slice(colon + 1) }));
    },

    async untag(name) {
      await callIgnoringStatuses([404, 409], () =>
        docker.getContainer(testContainerName(name)).remove({ force: true, v: true }),
      );
      await callIgnoringStatuses([404, 409], () => docker.getImage(name).remove());
    },

    space: async () => readDiskSpace(await directory()),
  };
}

/** The name of the container that tests or exports an image. The container is removed together with that image name. */
const testContainerName = (name: string) => name.replace(/\W+/g, "_");

function awaitResponse(sent: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => sent.on("error", reject).once("response", resolve));
}

async function readRefusal(response: IncomingMessage): Promise<Error> {
  const body = await text(response);
  return new Error(refusalSchema.safeParse(JSON.parse(body.startsWith("{") ? body : "{}")).data?.message ?? body);
}

/** Sends an archive to the engine without the client library, which would read ahead of the socket. */
async function postArchive(socketPath: string, archive: Chunks, signal: AbortSignal): Promise<void> {
  const headers = { "content-type": "application/x-tar" };
  const sent = request({ socketPath, method: "POST", path: "/images/load?quiet=1", headers, agent: false, signal });
  const over = new AbortController();
  const answer = awaitResponse(sent)
    .then(async (response) => {
      if (response.statusCode === 200) return finishProgress(response);
      throw await readRefusal(response);
    })
    .finally(() => over.abort());
  // An engine that rejects the archive stops reading. Its response has the reason, and is awaited below.
  answer.catch(() => {});
  try {
    for await (const chunk of archive)
      if (
        !(await writeChunk(sent, chunk, over.signal).then(
          () => true,
          () => false,
        ))
      )
        break;
    sent.end();
    await answer;
  } finally {
    sent.destroy();
  }
}
