/** The messages of `bramble ssh` when no connection comes about, with the real command, ssh and API server. */
import { spawn } from "node:child_process";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { finished } from "#test/support/apiserver/streams/run-kubectl.ts";
import { StreamFleet } from "#test/support/apiserver/streams/stream-fleet.ts";

const fleet = await StreamFleet.open();
afterAll(() => fleet.close());
beforeAll(async () => {
  const status = { conditions: [{ type: "Ready", status: "True" }] };
  await fleet.https.fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b1" }, status });
});

function runSsh(...args: readonly string[]) {
  const main = join(import.meta.dirname, "../../../daemon/main.ts");
  const env = { ...process.env, KUBECONFIG: fleet.kubeconfig, TMPDIR: fleet.directory };
  return finished(spawn(process.execPath, [main, "ssh", "-F", "/dev/null", ...args], { env, stdio: "pipe" }));
}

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
