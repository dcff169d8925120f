/** The messages of `bramble ssh` when no connection comes about, with the real command, ssh and API server. */
import { spawn } from "node:child_process";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { messageOf } from "#lib/errors.ts";
import type { StreamRequest } from "#protocol/board-stream.ts";
import { finished } from "#test/support/apiserver/streams/run-kubectl.ts";
import { StreamFleet } from "#test/support/apiserver/streams/stream-fleet.ts";
import { StreamFleet as LinkedVoters } from "#test/support/boards/stream-fleet.ts";
import { buildAccessPath } from "../contract/access-request.ts";
import { VoterRoutes } from "./voter-routes.ts";

const fleet = await StreamFleet.open();
const { signal } = new AbortController();
afterAll(() => fleet.close());
beforeAll(async () => {
  const status = { conditions: [{ type: "Ready", status: "True" }] };
  await fleet.https.fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b1" }, status });
});

async function openRoute(path: string) {
  const routes = await VoterRoutes.connect({ dataDir: fleet.directory, kubeconfig: fleet.kubeconfig });
  return routes.open(path, signal);
}

function runSsh(...args: readonly string[]) {
  const main = join(import.meta.dirname, "../../../daemon/main.ts");
  const env = { ...process.env, KUBECONFIG: fleet.kubeconfig, TMPDIR: fleet.directory };
  return finished(spawn(process.execPath, [main, "ssh", "-F", "/dev/null", ...args], { env, stdio: "pipe" }));
}

it.each([
  ["v1", "board b1 runs an older release, without ssh and tunnels"],
  ["v2", "If it stays Ready, the voter that it is connected to runs an older release"],
])("names the older release that cannot parse a request from %s", async (voter, words) => {
  // Today's board and relay treat an unknown type of stream as those of earlier releases treat `remoteAccess`.
  const linked = new LinkedVoters(["v1", "v2"]);
  linked.board("b1", "v1", async () => {});
  const unknown = { type: "unknown" } as unknown as StreamRequest;
  fleet.board.unplug(await linked.settled(linked.voter(voter).open("b1", unknown, signal).then(String, messageOf)));
  const path = buildAccessPath("b1", { target: { type: "ssh" }, action: "open", id: "0123456789abcdef" });
  await expect(openRoute(path)).rejects.toThrow(words);
});

it("names a voter that does not have the path", async () => {
  await expect(openRoute("/bramble/v1/unknown/b1")).rejects.toThrow(/the voter at .* runs an older release/);
});

it("gives the hint about logins only if Bramble has not refused", { tags: "long", timeout: 120_000 }, async () => {
  fleet.board.unplug("board b1 is switched off");
  const refused = await runSsh("b1");
  expect(refused).toMatchObject({ code: 255, stderr: expect.stringContaining("board b1 is switched off") });
  expect(refused.stderr).not.toContain("hint");
  expect(await runSsh("-o", "NoSuchOption=1", "b1")).toMatchObject({
    code: 255,
    stderr: expect.stringContaining("hint"),
  });
  expect((await readdir(fleet.directory)).filter((name) => name.startsWith("bramble-ssh-"))).toEqual([]);
});
