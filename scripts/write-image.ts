/** Writes container images without an engine, as archives for `docker load`. Equal inputs give an equal image id. */
import { createHash } from "node:crypto";
import { createWriteStream, readFileSync } from "node:fs";
import { pipeline } from "node:stream/promises";
import { pack } from "tar-stream";

export const busyboxPath = "/bin/busybox";
/** This machine's, by Go's name. */
export const ownArchitecture =
  { x64: "amd64", arm64: "arm64", arm: "arm" }[String(process.arch)] ?? String(process.arch);
const longAgo = new Date(0);

/** A file with content, a link, or, with neither, a directory. */
export interface ImageFile {
  /** Without a leading slash. */
  readonly name: string;
  readonly content?: string | Buffer;
  readonly linkname?: string;
  readonly mode: number;
  /** The number of its user and of its group; root by default. */
  readonly owner?: number;
}

export interface ImageDefinition {
  /** `bramble/hello:1` */
  readonly name: string;
  /** Go's name. */
  readonly architecture: string;
  readonly createdBy: string;
  readonly files: readonly ImageFile[];
  /** `Env`, `Cmd` and the like, as an image's configuration has them. */
  readonly config: Readonly<Record<string, unknown>>;
}

/** busybox, and its commands in `/bin`. */
export function busyboxFiles(applets: readonly string[], busybox = busyboxPath): readonly ImageFile[] {
  return [
    { name: "bin/", mode: 0o755 },
    { name: "bin/busybox", mode: 0o755, content: readFileSync(busybox) },
    ...applets.map((applet) => ({ name: `bin/${applet}`, mode: 0o777, linkname: "busybox" })),
  ];
}

export async function writeImage(path: string, image: ImageDefinition): Promise<void> {
  const layer = await tar(image.files);
  const config = JSON.stringify({
    architecture: image.architecture,
    os: "linux",
    created: longAgo.toISOString(),
    config: image.config,
    rootfs: { type: "layers", diff_ids: [`sha256:${sha256(layer)}`] },
    history: [{ created: longAgo.toISOString(), created_by: image.createdBy }],
  });
  const configName = `${sha256(config)}.json`;
  const manifest = JSON.stringify([{ Config: configName, RepoTags: [image.name], Layers: ["layer.tar"] }]);
  const archive = await tar([
    { name: configName, mode: 0o644, content: config },
    { name: "layer.tar", mode: 0o644, content: layer },
    { name: "manifest.json", mode: 0o644, content: manifest },
  ]);
  await pipeline([archive], createWriteStream(path));
}

export async function tar(entries: readonly ImageFile[]): Promise<Buffer> {
  const archive = pack();
  for (const { name, content, linkname, mode, owner: id = 0 } of entries) {
    const owner = { uid: id, gid: id, mtime: longAgo, mode, name };
    if (linkname !== undefined) archive.entry({ ...owner, type: "symlink", linkname });
    else if (content === undefined) archive.entry({ ...owner, type: "directory" });
    else archive.entry(owner, content);
  }
  archive.finalize();
  const chunks: Buffer[] = [];
  for await (const chunk of archive) if (Buffer.isBuffer(chunk)) chunks.push(chunk);
  return Buffer.concat(chunks);
}

function sha256(content: string | Buffer): string {
  return createHash("sha256").update(content).digest("hex");
}
