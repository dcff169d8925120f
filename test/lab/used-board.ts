/** What runs on a used board beside bramble. Both servers answer `GET /hostname`. */
import { busyboxFiles, ownArchitecture, writeImage } from "#scripts/write-image.ts";

/** On every board with Docker: on Docker's bridge, with a published port. */
export const otherContainer = { name: "family-album", image: "family/album:1", port: 8384 } as const;
/** On every board. */
export const otherProgram = { name: "media-server", port: 8200 } as const;

const serve = (port: number): readonly string[] => ["busybox", "httpd", "-f", "-p", `0.0.0.0:${port}`, "-h", "/etc"];

export const otherProgramCommand = serve(otherProgram.port);

export function writeOtherImage(archive: string): Promise<void> {
  return writeImage(archive, {
    name: otherContainer.image,
    architecture: ownArchitecture,
    createdBy: "scripts/lab",
    files: busyboxFiles([]),
    // As process 1, httpd ignores SIGTERM.
    config: { Env: ["PATH=/bin"], Cmd: serve(80), StopSignal: "SIGKILL" },
  });
}

/** Docker starts it again after a power cut. */
export async function runOtherContainer(
  docker: (...args: string[]) => Promise<string>,
  archive: string,
): Promise<void> {
  const { name, image, port } = otherContainer;
  await docker("load", "--quiet", "--input", archive);
  await docker("run", "--detach", "--restart=always", `--name=${name}`, `--publish=${port}:80`, image);
}
