/** Pulls from Debian's docker-registry, which lets nobody in without a user name and a password. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { nodeObject, podObject, TestBoard } from "#test/support/agent/test-board.ts";
import { type DockerRegistry, registryPassword, startDockerRegistry } from "#test/support/docker-registry.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { importBusybox } from "#test/support/private-docker.ts";
import { label } from "./pod/observed-pod.ts";

const waitMs = 60_000;
const socketPath = engineSocketPath(process.env);
const runtime = await openRuntime(socketPath);
let registry: DockerRegistry;
let digest = "";
let board: TestBoard;

beforeAll(async () => {
  registry = await startDockerRegistry();
  await registry.push(socketPath, "busybox:test", "farm/tool:1");
  digest = await registry.push(socketPath, "busybox:test", "other/tool:1");
  board = await TestBoard.make(runtime, systemClock);
  await board.startAgent();
  board.voter.connect();
});
afterAll(async () => {
  await board.stopAgent();
  for (const { id } of await runtime.list(label.uid)) await runtime.remove(id);
  for (const image of await runtime.images())
    if (image.names.some((name) => name.startsWith(registry.host)))
      await runtime.removeImage({ ...image, names: image.names.filter((name) => name.startsWith(registry.host)) });
  // The image is gone as a whole, and other tests of this engine need it.
  await importBusybox(socketPath, "busybox:test");
  await board.remove();
  await registry.stop();
});

/** `passwords` by server, as several `docker login`s leave them. */
const secretOf = (passwords: Readonly<Record<string, string>>, version = "1") => {
  const auths = Object.entries(passwords).map(([server, password]) => [server, { username: "farm", password }]);
  const config = JSON.stringify({ auths: Object.fromEntries(auths) });
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "pull", namespace: "default", resourceVersion: version },
    type: "kubernetes.io/dockerconfigjson",
    data: { ".dockerconfigjson": Buffer.from(config).toString("base64") },
  };
};

function run(name: string, image: string): void {
  const containers = [{ name: "main", image: `${registry.host}/${image}`, command: ["sleep", "3600"] }];
  board.voter.put(podObject(name, { imagePullSecrets: [{ name: "pull" }], containers }));
}
const waiting = (name: string) => JSON.stringify(board.voter.status(name)?.["containerStatuses"]);
const runs = (name: string) =>
  eventually(`${name} runs`, () => board.voter.status(name)?.["phase"] === "Running", waitMs);

it("pulls with the Secret's user name and password, and again at once when they are corrected", async () => {
  board.voter.put(nodeObject);
  run("private", "farm/tool:1");
  await eventually(
    "the Secret is missed",
    () => board.voter.eventReasons.includes("FailedToRetrieveImagePullSecret"),
    waitMs,
  );
  await eventually("the registry refuses", () => /refuses access: check /.test(waiting("private")), waitMs);
  board.voter.put(secretOf({ [registry.host]: registryPassword }, "2"));
  await runs("private");
});

it("tries every password for a registry, that for the image's path first, and takes digests", async () => {
  board.voter.put(secretOf({ [`${registry.host}/other`]: "former", [registry.host]: registryPassword }, "3"));
  const { names = [] } =
    (await runtime.images()).find((one) => one.names.includes(`${registry.host}/farm/tool:1`)) ?? {};
  // The containerd store lists the digest with only one of the image's names.
  expect(names.map((name) => name.split("@")[1])).toContain(digest);
  run("digest", `other/tool@${digest}`);
  await runs("digest");
});

it("says that there is no such tag", async () => {
  run("tag", "farm/tool:2");
  await eventually(
    "the pod says so",
    () => /(manifest unknown|not found).*the registry has no such image, tag or digest/.test(waiting("tag")),
    waitMs,
  );
});

it("measures what containers have written", async () => {
  const [container] = (await runtime.list(label.uid)).filter(({ labels }) => labels[label.container] === "main");
  const { id = "" } = container ?? {};
  const write = ["busybox", "dd", "if=/dev/zero", "of=/written", "bs=1M", "count=3"];
  expect(await runtime.exec(id, write, 10_000)).toMatchObject({ exitCode: 0 });
  const { bytes = 0, inodes = 0 } = (await runtime.diskUse([id])).get(id) ?? {};
  expect(bytes).toBeGreaterThan(3_000_000);
  expect(inodes).toBeGreaterThan(1);
});
