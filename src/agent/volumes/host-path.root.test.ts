import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";

it("gives Podman's socket for Docker's only on a board with Podman and without Docker", () => {
  const script = `
    import { once } from "node:events";
    import { createServer } from "node:net";
    import { resolveHostPath } from ${JSON.stringify(import.meta.resolve("./host-path.ts"))};
    const print = async (engine) => console.log(await resolveHostPath("/run/docker.sock", engine));
    await print("docker");
    await print("podman");
    await once(createServer().listen("/run/docker.sock").unref(), "listening");
    await print("podman");`;
  // An empty /run in a mount namespace of its own hides this machine's sockets.
  const line = 'mount -t tmpfs tmpfs /run && exec "$0" --input-type=module -e "$1"';
  const output = execFileSync("unshare", ["--mount", "sh", "-c", line, process.execPath, script], { encoding: "utf8" });
  expect(output.trim().split("\n")).toEqual([
    "/run/docker.sock",
    "/run/bramble-podman/podman.sock",
    "/run/docker.sock",
  ]);
});
