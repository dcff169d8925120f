import { dirname } from "node:path";
import { expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { podmanRuntime } from "#platform/podman/podman-runtime.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { importBusybox } from "./private-docker.ts";
import { startPrivatePodman } from "./private-engine.ts";

it("leaves no process of a private Podman that could mount its storage again", async () => {
  const podman = await startPrivatePodman();
  const listProcesses = async () =>
    (await runCommand(["ps", "-eww", "-o", "args="]))
      .split("\n")
      .filter((line) => line.includes(dirname(podman.socketPath)));
  try {
    await importBusybox(podman.socketPath, "busybox:test");
    const runtime = podmanRuntime(podman.socketPath);
    const spec = { ...plainContainer, name: "sleeper", image: "busybox:test", command: ["sleep", "600"] };
    const id = await runtime.create(spec);
    await runtime.start(id);
    // Podman keeps a process for each session, for minutes after its end.
    const session = await runtime.openExec(id, ["true"], { stdin: false, stdout: true, stderr: true, tty: false });
    for await (const _ of session.output);
    expect(await session.exitCode()).toBe(0);
    expect(await listProcesses()).toContainEqual(expect.stringContaining("--exit-delay"));
  } finally {
    await podman.stop();
  }
  expect(await listProcesses()).toEqual([]);
});
