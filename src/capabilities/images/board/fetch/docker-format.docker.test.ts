/** Images with Docker's own media types, from Debian's docker-registry into a real engine. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { ownArchitecture } from "#scripts/write-image.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { dockerFormat, file, makeImage, shellLayer } from "#test/support/capabilities/images/board/made-image.ts";
import { plainNetwork, pull } from "#test/support/capabilities/images/board/test-site.ts";
import { registryPassword, startDockerRegistry } from "#test/support/docker-registry.ts";
import { openImageStore } from "../../linux/engines/open-image-store.ts";
import { meshNeighbours } from "../../linux/mesh-blobs.ts";
import { registryRepository } from "../../linux/registry-repository.ts";
import { unpackWith } from "../../linux/unpack-with.ts";
import { BoardImages } from "../board-images.ts";

it.each([
  ["manifest", [ownArchitecture]],
  ["list", ["s390x", ownArchitecture]],
])("the agent's own pull of a Docker %s gives an image that runs", async (kind, architectures) => {
  const directory = mkdtempSync(join(tmpdir(), "image-blobs-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const registry = await startDockerRegistry();
  onTestFinished(() => registry.stop());
  const made = await makeImage([shellLayer(), [file("version", kind)]], architectures, 1, dockerFormat);
  await registry.upload(made, `${kind}:1`);
  const socketPath = engineSocketPath(process.env);
  const settings = { mirrors: new Map() };
  const images = await BoardImages.open({
    node: "b1",
    directory,
    engine: await openImageStore(socketPath),
    architecture: ownArchitecture,
    clock: systemClock,
    log: silentLogger,
    neighbours: meshNeighbours(() => undefined),
    openRepository: async (reference, credentials) =>
      registryRepository(reference, credentials, settings, plainNetwork),
    view: () => ({ peers: [], shares: false, sharesWithOtherSites: false, fetchers: [], repositories: [], settings }),
    programPath: process.execPath,
    unpackWith,
    willStay: async () => true,
    onCost: () => {},
    onMoved: () => {},
    onChange: () => {},
  });
  const credentials = () => [{ username: "farm", password: registryPassword }];
  const { tag, digest } = await pull({ images }, `${registry.host}/${kind}:1`, { credentials });
  expect(digest).toBe(made.root.digest);
  const runtime = await openRuntime(socketPath);
  const id = await runtime.create({ ...plainContainer, name: kind, image: tag, command: ["sleep", "600"] });
  await runtime.start(id);
  expect(await runtime.exec(id, ["cat", "/version"], 20_000)).toMatchObject({ output: kind });
});
