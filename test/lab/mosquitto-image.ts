/** An image with this machine's Mosquitto and its clients. Its own command only waits. */
import { ownArchitecture, writeImage } from "#scripts/write-image.ts";
import { programFiles } from "./redis-image.ts";

export const mosquittoImageName = "mosquitto:lab";

export const mosquittoPrograms = {
  mosquitto: "/usr/sbin/mosquitto",
  mosquitto_pub: "/usr/bin/mosquitto_pub",
  mosquitto_sub: "/usr/bin/mosquitto_sub",
};

export async function writeMosquittoImage(path: string): Promise<void> {
  await writeImage(path, {
    name: mosquittoImageName,
    architecture: ownArchitecture,
    createdBy: "test/lab/mosquitto-image.ts",
    files: [
      ...(await programFiles(mosquittoPrograms)),
      { name: "etc/passwd", mode: 0o644, content: "root:x:0:0::/:/bin/sh\n" },
      { name: "mosquitto.conf", mode: 0o644, content: "user root\nlistener 1883\nallow_anonymous true\n" },
    ],
    config: { Env: ["PATH=/bin"], Cmd: ["sh", "-c", "trap exit TERM; busybox sleep 86400 & wait"], WorkingDir: "/" },
  });
}
