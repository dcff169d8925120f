/** The sample image: busybox answering HTTP on 8080 with who it is and who asks. Equal inputs give an equal image id. */
import { existsSync, readFileSync } from "node:fs";
import { UsageError } from "#lib/errors.ts";
import { busyboxFiles, busyboxPath, type ImageDefinition, ownArchitecture, writeImage } from "./write-image.ts";

export const sampleImageName = "bramble/hello:1";

/** Enough to look around in, and for `kubectl cp`. */
const applets = "sh httpd nc sleep cat ls env hostname ip echo tar true ps wget nslookup touch rm".split(" ");

/** busybox's httpd runs this for `/`, having found no page of that name. */
const answer = readFileSync(new URL("../config/samples/web/index.cgi", import.meta.url));

/** As process 1, httpd alone would ignore SIGTERM. It goes on for as long as it takes until nobody is routed to it any more. */
const command = "trap 'sleep 2; exit 0' TERM; httpd -f -p 0.0.0.0:8080 -h /www & wait";

/** What runs in the image, and where: this machine's busybox, unless another board's is given. */
export interface SampleProgram {
  readonly busybox: string;
  /** Go's name. */
  readonly architecture: string;
}

const ownProgram: SampleProgram = { busybox: busyboxPath, architecture: ownArchitecture };

/**
 * Writes the image as an archive for `docker load`; with another name and further files, a new version of it. Throws
 * `UsageError` without Debian's static busybox.
 */
export async function writeSampleImage(
  path: string,
  { busybox, architecture }: SampleProgram = ownProgram,
  { name, files }: Pick<ImageDefinition, "name" | "files"> = { name: sampleImageName, files: [] },
): Promise<void> {
  if (!existsSync(busybox)) {
    throw new UsageError("The sample image is made from busybox: apt-get install busybox-static");
  }
  await writeImage(path, {
    name,
    architecture,
    createdBy: "scripts/make-sample-image",
    files: [
      ...busyboxFiles(applets, busybox),
      { name: "tmp/", mode: 0o1777 },
      { name: "www/", mode: 0o755 },
      { name: "www/cgi-bin/", mode: 0o755 },
      { name: "www/cgi-bin/index.cgi", mode: 0o755, content: answer },
      ...files,
    ],
    config: {
      Env: ["PATH=/bin"],
      Cmd: ["sh", "-c", command],
      ExposedPorts: { "8080/tcp": {} },
      WorkingDir: "/",
    },
  });
}
