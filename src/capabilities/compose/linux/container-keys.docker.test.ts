/** The limits and files that a converted Compose service observes, with a real engine. */
import { createHash, randomBytes } from "node:crypto";
import { afterEach, beforeEach, expect, it } from "vitest";
import { label } from "#agent/pod/observed-pod.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { loaded } from "#test/support/capabilities/compose/contract/converted.ts";
import { convertProject } from "../contract/convert/convert-project.ts";
import { filesInMemory, type PathAccess } from "../contract/project-files.ts";

const runtime = await openRuntime(engineSocketPath(process.env));
const soon = { timeout: 90_000, interval: 200 };
let board: TestBoard;

beforeEach(async () => {
  board = await TestBoard.make(runtime, systemClock, boardMounts);
  board.voter.put(nodeObject);
  await board.startAgent();
  board.voter.connect();
});
afterEach(async () => {
  await board.stopAgent();
  for (const { id } of await runtime.list(label.uid)) await runtime.remove(id);
  await boardMounts.unmountBelow(board.dataDir);
  await board.remove();
});

/** Gives the board the pod of one service. Each path of the project has its mode and owner, and a file its content. */
function runService(keys: string, paths: Record<string, PathAccess & { content?: Buffer }> = {}, top = ""): void {
  const compose = `services:\n  main:\n    image: busybox:test\n    entrypoint: [sleep, "3600"]\n    stop_grace_period: 0s\n    ${keys.replaceAll("\n", "\n    ")}\n${top}`;
  const contents = Object.entries(paths).flatMap(([path, { content }]) =>
    content === undefined ? [] : [[`/srv/home/${path}`, content] as const],
  );
  const plain = filesInMemory(new Map([["/srv/home/compose.yaml", Buffer.from(compose)], ...contents]));
  const stat = (path: string) => {
    const found = plain.stat(path);
    const given = paths[path.replace("/srv/home/", "")];
    return found && { ...found, access: given && { mode: given.mode, owner: given.owner } };
  };
  const { objects, notes } = convertProject(loaded({}, { files: { ...plain, stat } }), { namespace: "default" });
  expect(notes).toEqual([]);
  for (const object of objects.map((each) => JSON.parse(JSON.stringify(each.object)))) {
    const { kind, metadata, spec } = object;
    if (kind === "ConfigMap" || kind === "Secret") board.voter.put(object);
    if (kind === "PersistentVolumeClaim") board.voter.put(...boundClaim(metadata.name, spec));
    if (spec?.template !== undefined)
      board.voter.put(podObject("main", spec.template.spec, { annotations: spec.template.metadata.annotations }));
  }
}

function boundClaim(name: string, spec: object) {
  const metadata = { name, namespace: "default", uid: `claim-${name}` };
  return [
    { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: { ...spec, volumeName: name } },
    {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name, uid: `volume-${name}` },
      spec: { local: { path: name }, claimRef: metadata },
    },
  ];
}

async function runningId(): Promise<string> {
  const find = async () => (await runtime.list(`${label.container}=main`)).find(({ state }) => state === "running");
  await expect
    .poll(async () => (await find())?.state ?? JSON.stringify(board.voter.status("main")), soon)
    .toBe("running");
  return (await find())?.id ?? "";
}

async function runInContainer(...lines: string[]): Promise<string[]> {
  const { output } = await runtime.exec(await runningId(), ["/bin/sh", "-c", lines.join("\n")], 60_000);
  return output.trim().split("\n");
}

it("applies ulimits, device rules and the other settings of the engine", async () => {
  runService(`ulimits: {nofile: {soft: 1024, hard: 2048}, stack: -1}
pids_limit: 77
cpuset: "0"
oom_score_adj: 300
cap_add: [SYS_ADMIN]
security_opt: [no-new-privileges:true]
device_cgroup_rules: ["c 1:11 rwm"]
logging: {options: {max-size: 1m, max-file: "3"}}`);
  const answers = await runInContainer(
    "awk '/open files|stack size/ { print $4, $5 }' /proc/1/limits",
    "cat /sys/fs/cgroup/pids.max /sys/fs/cgroup/pids/pids.max 2>/dev/null",
    "cat /proc/1/oom_score_adj",
    "grep -E 'NoNewPrivs|Cpus_allowed_list' /proc/1/status | cut -f2",
    // The rule allows /dev/kmsg, which engines forbid by default.
    "mknod /dev/allowed c 1 11 && true >/dev/allowed && echo opened",
  );
  expect(answers).toEqual(["unlimited unlimited", "1024 2048", "77", "300", "1", "0", "opened"]);
});

it("gives values from .env to the command and to a hook", async () => {
  const env = { mode: 0o600, content: Buffer.from(`PW="it's \\$(a) b"\nTIME=3600`) };
  runService(
    `command: [$TIME]
post_start: [{command: [sh, -c, 'echo "$$1 $$AS" >/hooked', sh, $PW], environment: [AS=as $PW]}]`,
    { ".env": env },
  );
  const read = () => runInContainer("cat /hooked", "tr '\\0' ' ' </proc/1/cmdline");
  await expect.poll(read, soon).toEqual(["it's $(a) b as it's $(a) b", "sleep 3600 3600"]);
});

it("starts no container with privileged settings that Pod Security could not see", async () => {
  const annotations = { "engine.bramble.io/main": '{"deviceRules":["a *:* rwm"]}' };
  board.voter.put(podObject("main", { containers: [{ name: "main", image: "busybox:test" }] }, { annotations }));
  await expect
    .poll(() => JSON.stringify(board.voter.status("main")), soon)
    .toContain("privileged settings (deviceRules)");
  expect(await runtime.list(`${label.container}=main`)).toEqual([]);
});

it("shows sent files with their modes and owners, and keeps only a writable file's changes after a crash", async () => {
  const content = Buffer.from("first\n");
  const model = randomBytes(1_100_000);
  runService(
    `volumes: [./conf:/conf, ./keys:/keys:ro, ./db.sqlite:/db.sqlite, ./model.bin:/model.bin:ro]
tmpfs: ["/scratch:uid=5,gid=6,mode=750"]
secrets: [token]
configs: [{source: motd, uid: "7", mode: 0440}]`,
    {
      conf: { mode: 0o755, owner: "1000:1000" },
      "conf/my.cnf": { mode: 0o644, owner: "1000:1000", content },
      keys: { mode: 0o700, owner: "1000:1000" },
      "keys/id": { mode: 0o600, owner: "33:34", content },
      "db.sqlite": { mode: 0o660, owner: "1000:100", content },
      "model.bin": { mode: 0o644, owner: "0:0", content: model },
      token: { mode: 0o400, owner: "9:9", content },
    },
    "secrets: {token: {file: ./token}}\nconfigs: {motd: {content: hello}}",
  );
  const answers = await runInContainer(
    "stat -c '%n %u:%g %a' /conf /conf/my.cnf /keys /keys/id /db.sqlite /run/secrets/token /motd /scratch",
    "ls -A /keys; sha256sum /model.bin; grep -c ' /scratch .*noexec' /proc/mounts",
    "touch /keys/id 2>/dev/null || echo read-only",
    "echo second >>/db.sqlite; touch /scratch/left",
  );
  expect(answers).toEqual([
    "/conf 1000:1000 755",
    "/conf/my.cnf 1000:1000 644",
    "/keys 1000:1000 700",
    "/keys/id 33:34 600",
    "/db.sqlite 1000:100 660",
    "/run/secrets/token 9:9 400",
    "/motd 7:0 440",
    "/scratch 5:6 750",
    "id",
    `${createHash("sha256").update(model).digest("hex")}  /model.bin`,
    "1",
    "read-only",
  ]);
  await runtime.stop(await runningId(), 0);
  expect(await runInContainer("cat /db.sqlite; ls /scratch")).toEqual(["first", "second"]);
});
