/**
 * "Not now" in a Compose project: by a command on every board, and by HTTP in a service of one board.
 *
 * @module-tag long
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { sampleImageName } from "#scripts/sample-image.ts";
import { type Lab, upLab } from "./lab.ts";
import { addLabUser, type LabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";
import { eventually } from "./wait-until.ts";

const name = "test-rollout-busy";
let lab: Lab;
let user: LabUser;

const composeFile = (screen: number, till: number) => `
name: shop
services:
  screen:
    image: ${sampleImageName}
    environment: {VERSION: "${screen}"}
    labels:
      bramble.io/may-stop-command: test ! -e /tmp/sale
    deploy:
      mode: global
      labels: {bramble.io/rollout-policy: quick}
  till:
    image: ${sampleImageName}
    environment: {VERSION: "${till}"}
    deploy:
      placement: {constraints: [node.hostname == b3]}
      labels:
        bramble.io/may-stop-http: 8080/free
        bramble.io/may-stop-limit: 20s
`;

async function apply(screen: number, till: number): Promise<void> {
  writeFileSync(join(user.folder, "compose.yaml"), composeFile(screen, till));
  await user.bramble("apply -f compose.yaml");
}

async function listPods(service: string): Promise<readonly Pod[]> {
  const { items } = await user.client.list(podResource, { namespace: "shop" });
  return items.filter(({ metadata }) => metadata.name.startsWith(service));
}

async function inPod(service: string, board: string, command: string): Promise<string> {
  const pod = (await listPods(service)).find(({ spec }) => spec.nodeName === board);
  return user.kubectl(`exec ${pod?.metadata.name} -- sh -c`, command);
}

const runs = (service: string, versions: Readonly<Record<string, number>>) =>
  eventually(async () => {
    for (const [board, version] of Object.entries(versions))
      expect(await inPod(service, board, "echo $VERSION"), board).toBe(`${version}\n`);
  });

const shows = (line: string, pattern: RegExp) =>
  eventually(async () => {
    const text = await user.bramble(line);
    expect(text).toMatch(pattern);
    return text;
  });

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 1, bramble: true, say: () => {} });
  user = await addLabUser(lab, "shop");
  const spec = {
    stages: [
      { name: "first", count: 1, waitSeconds: 2 },
      { name: "rest", waitSeconds: 2 },
    ],
  };
  await user.create({ apiVersion: "bramble.io/v1", kind: "RolloutPolicy", metadata: { name: "quick" }, spec });
  await apply(1, 1);
  await user.readyPods(4);
}, 600_000);
afterAll(() => removeLab(name));

it("a busy board is left behind, and follows when its sale has ended", async () => {
  for (const board of ["b1", "b2"]) await inPod("screen", board, "touch /tmp/sale");
  await apply(2, 1);
  await runs("screen", { b3: 2, b2: 1, b1: 1 });
  await inPod("screen", "b2", "rm /tmp/sale");
  await runs("screen", { b2: 2, b1: 1 });
});

it("the status names the busy board and the command that overrides it", async () => {
  const status = await shows("rollout status -n shop daemonset/screen --watch=false", /b1 .*says "not now"/);
  await user.bramble(/bramble (rollout resume .*)/.exec(status)?.[1] ?? "");
  await runs("screen", { b1: 2 });
});

it("an undo does not wait", async () => {
  for (const board of ["b1", "b2", "b3"]) await inPod("screen", board, "touch /tmp/sale");
  await user.bramble("rollout undo -n shop daemonset/screen");
  await runs("screen", { b1: 1, b2: 1, b3: 1 });
});

it("a path that never says yes holds the till until its limit", async () => {
  await apply(1, 2);
  await shows("rollout status -n shop deployment/till --watch=false", /on b3 is busy: .*HTTP status 404/);
  await runs("till", { b3: 1 });
  await runs("till", { b3: 2 });
});

it("a reboot names the pod that holds it, until an override", async () => {
  await inPod("screen", "b2", "touch /tmp/sale");
  await user.bramble("reboot b2 --no-wait");
  await shows("get reboots", /b2: busy: in the pod shop\/screen-\S+, the container screen says "not now"/);
  await user.bramble("reboot --even-if-busy b2 --no-wait");
  // A lab's board tries, and refuses because it has no systemd.
  await shows("get reboots -o yaml", /does not run as a service of systemd/);
});
