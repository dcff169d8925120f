/** The files and logs of a Compose service's container that starts again, with a real engine. */
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, expect, it } from "vitest";
import { RestartRecords } from "#agent/engine/restart-records.ts";
import { withRestarts } from "#agent/engine/with-restarts.ts";
import { label, observePod } from "#agent/pod/observed-pod.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { converted, convertToPod } from "#test/support/capabilities/compose/contract/converted.ts";

const engine = await openRuntime(engineSocketPath(process.env));
const soon = { timeout: 60_000, interval: 200 };
let board: TestBoard;

beforeEach(async () => {
  board = await TestBoard.make(engine, systemClock, boardMounts);
  board.voter.put(nodeObject);
  await board.startAgent();
  board.voter.connect();
});
afterEach(async () => {
  await board.stopAgent();
  for (const { id } of await engine.list(label.uid)) await engine.remove(id);
  await boardMounts.unmountBelow(board.dataDir);
  await board.remove();
});

const readStatus = () => (board.voter.status("main") as PodStatus | undefined)?.containerStatuses?.[0];

const openRuns = () => withRestarts(engine, RestartRecords.follow(board.dataDir));
const observe = async (runtime = openRuns()) => observePod("uid-main", await runtime.list(label.uid));

/** Returns the logs of the latest run and of the one before. */
async function readLogs(): Promise<readonly string[]> {
  const runtime = openRuns();
  const { containers } = await observe(runtime);
  const options = { follow: false, tailLines: undefined, sinceMs: undefined, timestamps: false };
  const read = (id: string) => text(runtime.logs(id, options, new AbortController().signal));
  return Promise.all(containers.map(({ id }) => read(id)));
}

// With Podman, only the sandbox of a pod with sysctls is a container.
it.each(["", "sysctls: {net.ipv4.tcp_syncookies: 1}"])("keeps its files over a crash and a boot %s", async (keys) => {
  const script =
    "echo x >> /notes; echo x >> /memory/notes; echo $$(cat /notes /memory/notes /run/secrets/key); exec sleep 600";
  const file = `services:
  main:
    image: busybox:test
    entrypoint: [sh, -c, '${script}']
    restart: always
    stop_grace_period: 0s
    tmpfs: [/memory]
    configs: [{source: key, target: /run/secrets/key}]
    ${keys}
configs: {key: {content: "key"}}`;
  for (const object of converted(file, { namespace: "default" }).all)
    if (object.kind === "ConfigMap" || object.kind === "Secret") board.voter.put(object);
  const { metadata, spec } = convertToPod(file);
  board.voter.put(podObject("main", spec, metadata));
  await expect.poll(readLogs, soon).toEqual(["x x key\n"]);
  const [{ id = "" } = {}] = await engine.list(`${label.container}=main`);

  await engine.stop(id, 0);
  await expect.poll(readLogs, soon).toEqual(["x x x key\n", "x x key\n"]);
  await expect.poll(readStatus, soon).toMatchObject({ restartCount: 1, lastState: { terminated: { exitCode: 137 } } });

  const sandboxRuns = new Set<string | undefined>();
  for (const restartCount of [2, 3]) {
    await board.shutDownPods();
    await board.stopAgent();
    await boardMounts.unmountBelow(board.dataDir);
    board.facts = { ...board.facts, bootId: `boot ${restartCount}` };
    await board.startAgent();
    board.voter.connect();
    const notes = "x ".repeat(restartCount);
    await expect.poll(readLogs, soon).toEqual([`${notes}x x key\n`, `${notes}x key\n`]);
    await expect.poll(readStatus, soon).toMatchObject({ restartCount, ready: true, containerID: `docker://${id}` });
    sandboxRuns.add((await observe()).sandboxes[0]?.id);
  }
  // The back-off, init containers and `depends_on` go by the sandbox's run.
  expect(sandboxRuns.size).toBe(2);
});

it("never starts with the number that its device had before", async () => {
  const devices = (number: string) => [{ source: `/dev/${number}`, target: "/dev/stick", readOnly: false }];
  let plugged = "zero";
  await board.stopAgent();
  const giveDevice = () => ({ prepareContainer: async () => ({ devices: devices(plugged) }) });
  board.options = { furtherExtensions: [giveDevice] };
  await board.startAgent();
  board.voter.connect();
  const script = "echo x >> /notes; echo $$(cat /notes; busybox stat -c %T /dev/stick); exec sleep 600";
  const service = `image: "busybox:test", restart: always, stop_grace_period: 0s, entrypoint: [sh, -c, '${script}']`;
  const { metadata, spec, secrets } = convertToPod(`services: {main: {${service}}}`);
  board.voter.put(...secrets, podObject("main", spec, metadata));
  await expect.poll(readLogs, soon).toEqual(["x 5\n"]);
  plugged = "null";
  for (const { id } of await engine.list(`${label.container}=main`)) await engine.stop(id, 0);
  // Podman has stored the number, so it needs a new container.
  await expect.poll(readLogs, soon).toEqual([engine.engine === "docker" ? "x x 3\n" : "x 3\n", "x 5\n"]);
  expect(board.recordedReasons.includes("ContainerReplaced")).toBe(engine.engine !== "docker");
});
