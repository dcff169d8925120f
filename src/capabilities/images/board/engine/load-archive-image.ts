/** Loads one image of an archive into the engine, in a format that all engines read. */
import { cardTag, unfinishedRepository } from "#api/rules/images/image-name.ts";
import type { ArchiveImage } from "../archive/read-images.ts";
import { digestHex, readRange } from "../bytes.ts";
import type { ImageStore } from "../ports.ts";
import { textFile, writeTar } from "./write-tar.ts";

/** Loads the image under a temporary name, and gives it `name` and tags for its digests only after it is flushed to disk. */
export async function loadArchiveImage(
  engine: ImageStore,
  { config, layers, digests }: ArchiveImage,
  name: string,
): Promise<void> {
  const unfinished = `${unfinishedRepository}:archive`;
  const files = layers.map(({ file }) => ({
    name: digestHex(file.digest),
    size: file.size,
    content: () => readRange(file),
  }));
  const listed = [{ Config: "config.json", RepoTags: [unfinished], Layers: files.map((file) => file.name) }];
  const unique = new Map(files.map((file) => [file.name, file])).values();
  const archive = writeTar([
    textFile("manifest.json", JSON.stringify(listed)),
    textFile("config.json", config),
    ...unique,
  ]);
  await engine.untag(unfinished);
  try {
    await engine.load(archive, new AbortController().signal);
    await engine.check(unfinished);
    await engine.flush();
    for (const digest of digests) await engine.tag(unfinished, cardTag(name, digest));
    await engine.tag(unfinished, name);
  } finally {
    await engine.untag(unfinished);
  }
}
