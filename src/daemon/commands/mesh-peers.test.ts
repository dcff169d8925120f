import { expect, it } from "vitest";
import { type RunCommand, runCommandWithPrefix } from "#platform/host/run-command.ts";
import { readMeshPeers } from "./mesh-peers.ts";

/** A real shell, which finds no program. `before` may define a `wg`. */
const shellWith =
  (before: string): RunCommand =>
  ([, , script = "", ...args]) =>
    runCommandWithPrefix("env", "PATH=/nowhere")(["/bin/sh", "-c", `${before}\n${script}`, ...args]);
const failing = (words: string) => `timeout() { shift; "$@"; }; wg() { echo "${words}" >&2; return 1; }`;

it.each([
  ["", /wg is missing; install it with: apt-get install wireguard-tools/],
  [failing("Unable to access interface: No such device"), /has no WireGuard interface/],
  [failing("Unable to access interface: Operation not permitted"), /only root/],
  [failing("Out of memory"), /wg cannot read bramble-wg \(Out of memory\)/],
])("says why the mesh cannot be read: %s", async (before, message) => {
  await expect(readMeshPeers(shellWith(before))).rejects.toThrow(message);
});
