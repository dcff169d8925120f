import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { type EngineName, podmanSettingsPath } from "#lib/engines.ts";
import { configuredEngine } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { podmanFiles } from "#platform/podman/podman-files.ts";
import { plainContainer } from "#test/support/agent/plain-container.ts";
import { chooseEngine, type EngineContext } from "./choose-engine.ts";

let root = "";
let steps: string[] = [];
let runtime: SimulatedRuntime;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "bramble-engine-"));
  steps = [];
  runtime = new SimulatedRuntime({ clock: systemClock });
  for (const path of ["usr/bin/podman", "usr/sbin/dockerd", "run/systemd/system/any", "var/log/pods/any"]) place(path);
});
afterEach(() => rmSync(root, { recursive: true }));

function place(path: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), "", { mode: 0o755 });
}

function choose(engine: EngineName, isConfirmed = false, changes: Partial<EngineContext> = {}) {
  return chooseEngine({ engine, isConfirmed }, () => {}, {
    root,
    uid: 0,
    env: {},
    open: async () => runtime,
    isBrambleRunning: async () => true,
    run: async (command) => `${steps.push(command.slice(1).join(" "))}`,
    removePods: async (socket) => void steps.push(`remove the pods of ${socket}`),
    ...changes,
  });
}

it("ends the old engine's pods between stopping and starting bramble, once that is confirmed", async () => {
  await runtime.pull("web:1");
  const id = await runtime.create({ ...plainContainer, name: "web", image: "web:1", labels: { [label.uid]: "web" } });
  await runtime.start(id);
  await expect(choose("podman")).rejects.toThrow(/ends the board's pods .* confirm with --yes/);
  expect([steps, configuredEngine(root)]).toEqual([[], "docker"]);
  await choose("podman", true);
  expect([(await runtime.inspect(id))?.state, configuredEngine(root)]).toEqual(["exited", "podman"]);
  expect(steps).toEqual([
    ...["is-active bramble.service", "stop bramble.service", "remove the pods of /var/run/docker.sock"],
    ...["daemon-reload", "restart bramble-podman.service", "start bramble.service"],
  ]);
});

it("keeps the pods and the owner's settings when it is repeated, and leaves nothing on the way back", async () => {
  await choose("podman");
  writeFileSync(join(root, podmanSettingsPath), "own");
  steps = [];
  await choose("podman");
  expect(steps).toEqual(["daemon-reload", "start bramble-podman.service"]);
  expect(readFileSync(join(root, podmanSettingsPath), "utf8")).toBe("own");
  await choose("docker");
  expect(
    readdirSync(join(root, "etc"), { recursive: true, withFileTypes: true }).filter((each) => each.isFile()),
  ).toEqual([]);
});

it("refuses an engine that is missing, and to leave one that may still run pods", async () => {
  const away = { open: () => openRuntime(join(root, "docker.sock")) };
  await expect(choose("podman", true, away)).rejects.toThrow(/Docker does not answer.*systemctl start docker/);
  rmSync(join(root, "usr/sbin/dockerd"));
  await choose("podman", false, away);
  await expect(choose("docker")).rejects.toThrow("Docker is not installed: apt-get install docker.io");
  expect(existsSync(join(root, podmanSettingsPath))).toBe(true);
});

it("refuses while a bramble runs that is no service, and would start the pods again", async () => {
  rmSync(join(root, "run/systemd"), { recursive: true });
  await expect(choose("podman", true)).rejects.toThrow("stop it first");
});

it("writes units that systemd accepts, and that the package's purge removes", async () => {
  await choose("podman");
  const units = ["service", "socket"].map((kind) => join(root, `etc/systemd/system/bramble-podman.${kind}`));
  // Podman need not be installed for the unit tests.
  writeFileSync(units[0] ?? "", readFileSync(units[0] ?? "", "utf8").replace("ExecStart=podman", "ExecStart=true"));
  expect(await runCommand(["sh", "-c", 'systemd-analyze verify "$@" 2>&1', "sh", ...units])).not.toContain(
    "bramble-podman",
  );
  const purge = readFileSync(join(import.meta.dirname, "../../../packaging/debian/postrm"), "utf8");
  for (const path of [podmanSettingsPath, ...podmanFiles.map((file) => file.path)]) expect(purge).toContain(path);
});
