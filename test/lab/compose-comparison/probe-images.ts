/** The images of the comparison's projects. Both run `probe.sh`. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { busyboxFiles, type ImageFile, ownArchitecture, writeImage } from "#scripts/write-image.ts";
import type { Lab } from "../lab.ts";
import { labDirectory } from "../lab-names.ts";

export const probeScript = join(import.meta.dirname, "probe.sh");
const secondNs = 1e9;

const files: readonly ImageFile[] = [
  // The shell finds busybox's other commands without links.
  ...busyboxFiles(["sh", "cat", "true", "touch"]),
  { name: "probe", mode: 0o755, content: readFileSync(probeScript) },
  { name: "www/", mode: 0o755 },
  { name: "www/cgi-bin/", mode: 0o755 },
  { name: "www/cgi-bin/who", mode: 0o755, content: "#!/bin/sh\necho\necho $(readlink /proc/self/ns/net) $REMOTE_ADDR" },
  { name: "etc/", mode: 0o755 },
  { name: "etc/passwd", mode: 0o644, content: "root:x:0:0::/root:/bin/sh\napp:x:999:999::/data:/bin/sh\n" },
  {
    name: "etc/group",
    mode: 0o644,
    content: "root:x:0:\naudio:x:29:\napp:x:999:\nfamily:x:1500:app\nguests:x:1600:\n",
  },
  { name: "tmp/", mode: 0o1777 },
  { name: "data/", mode: 0o750, owner: 999 },
  { name: "data/seed", mode: 0o640, owner: 999, content: "seed\n" },
];

const plain = { Env: ["PATH=/bin", "FROM_IMAGE=yes"], Entrypoint: ["/probe"], Cmd: ["from the image"] };
const configs = {
  "probe:plain": plain,
  // Has the settings of a database's image.
  "probe:store": {
    ...plain,
    User: "app",
    WorkingDir: "/data",
    Volumes: { "/data": {} },
    StopSignal: "SIGQUIT",
    Healthcheck: { Test: ["CMD", "cat", "/tmp/up"], Interval: 5 * secondNs, Retries: 30 },
  },
};

export async function loadProbeImages(lab: Lab): Promise<void> {
  const path = join(labDirectory(lab.record.name), "probe.tar");
  for (const [name, config] of Object.entries(configs)) {
    await writeImage(path, { name, architecture: ownArchitecture, createdBy: "the comparison", files, config });
    await lab.load(path);
  }
}
