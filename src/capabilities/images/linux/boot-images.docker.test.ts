import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect, it, onTestFinished } from "vitest";
import { ensureImage } from "#agent/pod/image.ts";
import { isCardTag } from "#api/rules/images/image-name.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { ownArchitecture } from "#scripts/write-image.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import {
  dockerArchive,
  file,
  makeImage,
  ociArchive,
  shellLayer,
} from "#test/support/capabilities/images/board/made-image.ts";
import { loadBootImages } from "./boot-images.ts";
import { openImageStore } from "./engines/open-image-store.ts";

it("the images on a card are loaded, and those that cannot be are named", async () => {
  const card = mkdtempSync(join(tmpdir(), "card-"));
  onTestFinished(() => rmSync(card, { recursive: true }));
  const engine = await openImageStore(engineSocketPath(process.env));
  const options = { engine, architecture: ownArchitecture, scratch: join(card, "scratch"), progress: () => {} };
  expect(await loadBootImages(card, options)).toEqual([]);
  const layers = (version: string) => [shellLayer(), [file("version", version)]];
  const shop = await dockerArchive(await makeImage(layers("shop")), "shop:1");
  const tool = await makeImage(layers("tool"), ["s390x", ownArchitecture]);
  const files = {
    "SHOP.TGZ": gzipSync(shop, { level: 1 }),
    "._SHOP.TGZ": "what macOS adds",
    "cut.tar": shop.subarray(0, 9_000),
    "foreign.tar": await dockerArchive(await makeImage([[]], ["s390x"]), "foreign:1"),
    "tool.tar": await ociArchive(tool, {
      "io.containerd.image.name": "docker.io/library/tool:1",
    }),
  };
  mkdirSync(join(card, "Images"));
  for (const [name, content] of Object.entries(files)) writeFileSync(join(card, "Images", name), content);
  expect(await loadBootImages(card, options)).toEqual([
    "Images/cut.tar is cut short: save or copy it again",
    `Images/foreign.tar: the image has no build for this board's architecture, ${ownArchitecture}, only for s390x`,
  ]);
  const runtime = await openRuntime(engineSocketPath(process.env));
  expect((await engine.names()).filter((each) => !isCardTag(each)).toSorted()).toEqual([
    "busybox:test",
    "shop:1",
    "tool:1",
  ]);
  const pulling = {
    signal: new AbortController().signal,
    credentials: () => [],
    arch: ownArchitecture,
    makeSpace: async () => {},
  };
  const { name } = await ensureImage(
    { image: `tool:1@${tool.root.digest}`, imagePullPolicy: "Never" },
    runtime,
    pulling,
  );
  const id = await runtime.create({ ...plainContainer, name: "tool", image: name, command: ["sleep", "600"] });
  await runtime.start(id);
  expect(await runtime.exec(id, ["cat", "/version"], 20_000)).toMatchObject({ output: "tool" });
});
