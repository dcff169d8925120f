/** Builds the sandbox image, so that no registry is needed: one layer with one program. */
import { createHash } from "node:crypto";
import type { Runtime } from "../ports/runtime.ts";
import { pauseImage } from "./pause-name.ts";
import { type PauseArchitecture, pauseArchitectures, pauseProgram } from "./pause-program.ts";

/** Loads the sandbox image into the engine unless it is there. Throws for an unknown architecture `arch` (`arm64`). */
export async function ensurePauseImage(runtime: Runtime, arch: string): Promise<void> {
  if ((await runtime.image(pauseImage)) !== undefined) return;
  const architecture = pauseArchitectures.find((known) => known === arch);
  if (architecture === undefined) throw new Error(`no sandbox program for the architecture ${arch}`);
  await runtime.load(await pauseImageArchive(architecture));
}

/** The image in the format of `docker save`. Its bytes are always the same. */
export async function pauseImageArchive(architecture: PauseArchitecture): Promise<Uint8Array> {
  const layer = await packTar([{ name: "pause", bytes: pauseProgram(architecture), mode: 0o755 }]);
  const config = encodeJson({
    architecture,
    os: "linux",
    created: "1970-01-01T00:00:00Z",
    config: { Entrypoint: ["/pause"], Env: ["PATH=/"] },
    rootfs: { type: "layers", diff_ids: [`sha256:${sha256(layer)}`] },
    history: [{ created: "1970-01-01T00:00:00Z", created_by: "bramble" }],
  });
  const configName = `${sha256(config)}.json`;
  const manifest = encodeJson([{ Config: configName, RepoTags: [pauseImage], Layers: ["layer.tar"] }]);
  return packTar([
    { name: configName, bytes: config, mode: 0o644 },
    { name: "layer.tar", bytes: layer, mode: 0o644 },
    { name: "manifest.json", bytes: manifest, mode: 0o644 },
  ]);
}

interface TarEntry {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly mode: number;
}

async function packTar(entries: readonly TarEntry[]): Promise<Uint8Array> {
  // Imported lazily, as it is rarely needed. The package is CommonJS, so a bundle exports it only as `default`.
  const { default: tarStream } = await import("tar-stream");
  const tar = tarStream.pack();
  for (const { name, bytes, mode } of entries) tar.entry({ name, mode, mtime: new Date(0) }, Buffer.from(bytes));
  tar.finalize();
  const chunks: Uint8Array[] = [];
  for await (const chunk of tar) chunks.push(Buffer.from(chunk as Uint8Array));
  return Buffer.concat(chunks);
}

function encodeJson(value: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}

function sha256(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}
