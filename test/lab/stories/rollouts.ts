/**
 * A revision with a service that crashes reaches only the first stage, and is undone as a whole, with its last words in the
 * history. A good one passes a board that has never worked, and one whose till is busy. A pinned board keeps its pod.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import { sampleImageName } from "#scripts/sample-image.ts";
import type { Lab } from "../lab.ts";
import { addLabUser, type LabUser } from "../lab-user.ts";
import { sampleWorkload } from "../sample-manifests.ts";
import { eventually } from "../wait-until.ts";

const script = "echo reading bus $BUS; test $BUS = 1 || exit 3; exec sleep 86400";

/** An update would watch its first pod for a minute without a probe. */
const probed = { readinessProbe: { exec: { command: ["true"] }, periodSeconds: 2 } };

/** The first board switches, sees three crashes, and switches back. */
const twoTurnsMs = 300_000;

export async function rolloutsStory(lab: Lab): Promise<void> {
  await Promise.all([undoBadVersion(lab), passBrokenBoard(lab), passBusyBoard(lab), passPinnedBoard(lab)]);
}

async function passPinnedBoard(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "rollouts-pins");
  await user.kubectl("create configmap menu --from-literal=SOUP=leek");
  await user.create(
    sampleWorkload("DaemonSet", "sign", { container: { ...probed, envFrom: [{ configMapRef: { name: "menu" } }] } }),
  );
  const findPinned = async () => (await user.readyPods(3)).find(({ spec }) => spec.nodeName === "b3")?.metadata.name;
  const pinned = await findPinned();
  const place = `daemonset/sign -n ${user.namespace}`;
  await user.bramble(`rollout pin ${place} --board b3`);
  await user.kubectl("set env daemonset/sign ROOM=barn");
  expect(await user.bramble(`rollout status ${place}`)).toMatch(
    /b3 +pinned +to revision 1, for .*successfully rolled out/s,
  );
  expect(await findPinned()).toBe(pinned);
  await user.kubectl("delete configmap menu");
  await user.kubectl(`delete pod ${pinned}`);
  expect(await user.kubectl(`exec ${await findPinned()} -- env`)).toMatch(/^(?!.*ROOM=).*SOUP=leek/s);
  await user.leave();
}

/** Applies a project of global services. Each runs the script, unless it has other keys. */
async function applyProject(user: LabUser, services: Readonly<Record<string, object>>, ...flags: string[]) {
  const usual = {
    image: sampleImageName,
    command: ["sh", "-c", script.replaceAll("$", "$$$$")],
    environment: { BUS: "1" },
    restart: "always",
    stop_grace_period: "1s",
    deploy: { mode: "global" },
  };
  const entries = Object.entries(services).map(([name, own]) => [name, { ...usual, ...own }]);
  writeFileSync(join(user.folder, "compose.yaml"), JSON.stringify({ services: Object.fromEntries(entries) }));
  await user.bramble("compose up -d", ...flags);
}

async function passBusyBoard(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "rollouts-busy");
  const till = { labels: { "bramble.io/rollout-policy": "none", "bramble.io/may-stop-command": "test ! -e /sale" } };
  const db = { healthcheck: { test: ["CMD", "true"], interval: "2s" } };
  await applyProject(user, { till, db }, "--wait");
  const listBusy = async () =>
    (await user.readyPods(6)).filter(({ spec }) => spec.nodeName === "b1").map(({ metadata }) => metadata.name);
  const [dbPod, tillPod] = (await listBusy()).sort();
  await user.kubectl(`exec ${tillPod} -- sh -c :>/sale`);
  await applyProject(user, { till, db: { ...db, environment: { BUS: "1", CACHE: "on" } } });
  const status = await user.bramble("rollout status app/rollouts-busy");
  expect(status).toMatch(/^Revision 2 .*: changed db\n.*b1.*till.*says "not now".*left behind \(busy: b1\)/s);
  expect(await listBusy()).toContain(dbPod);
  await user.bramble(/bramble (rollout resume .*)/.exec(status)?.[1] ?? "");
  await eventually(async () => expect(await listBusy()).not.toContain(dbPod));
  expect(await listBusy()).toContain(tillPod);
  await user.leave();
}

async function passBrokenBoard(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "rollouts-unwell");
  const env = [{ name: "BOARD", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }];
  await user.create(
    sampleWorkload("DaemonSet", "meter", {
      annotations: { "bramble.io/auto-rollback": "true" },
      container: { ...probed, command: ["sh", "-c", "test $BOARD != b1 || exit 3; exec sleep 86400"], env },
    }),
  );
  await eventually(async () =>
    expect(await user.kubectl("describe daemonset/meter")).toContain("did not work before: b1"),
  );
  await user.kubectl("set env daemonset/meter UNIT=kWh");
  expect(await user.bramble(`rollout status daemonset/meter -n ${user.namespace}`)).toContain(
    "rolled out, except on boards that were left behind (did not work before: b1)",
  );
  expect(await user.kubectl("get pods -o jsonpath={.items[*].spec.containers[0].env[1].value}")).toBe("kWh kWh kWh");
  await user.leave();
}

async function undoBadVersion(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "rollouts");
  const { namespace, client } = user;
  const first = { name: "first", nodeSelector: { matchLabels: { "kubernetes.io/hostname": "b2" } } };
  const spec = { stages: [first, { name: "rest" }] };
  await user.create({ apiVersion: "bramble.io/v1", kind: "RolloutPolicy", metadata: { name: "careful" }, spec });
  const labels = { "bramble.io/rollout-policy": "careful" };
  await applyProject(user, { sensor: { labels }, logger: {} }, "--wait");
  const listOtherPods = async () =>
    (await user.readyPods(6)).filter((pod) => pod.spec.nodeName !== "b2").map(({ metadata }) => metadata.uid);
  const others = await listOtherPods();

  await eventually(async () =>
    expect(await user.bramble("boards list --board b2")).toMatch(/^NAME .*\nb2 +Ready\S* .* \d+% .*\w:\w[^\n]*\n$/),
  );

  await applyProject(user, { sensor: { labels, environment: { BUS: "9" } }, recorder: {} });
  await eventually(async () => {
    const { status } = await client.get(rolloutStateResource, { namespace, name: "project.rollouts" });
    expect(status?.phase, status?.message).toBe("Undone");
  }, twoTurnsMs);
  expect(await listOtherPods()).toEqual(others);
  const onFirst = (await user.readyPods(6)).filter(({ spec }) => spec.nodeName === "b2");
  expect(onFirst.map(({ spec }) => spec.containers[0]?.name).sort()).toEqual(["logger", "sensor"]);
  expect(await user.bramble("rollout history app/rollouts")).toMatch(
    /undone .*recorder added.*logger removed.*failed on b2: the container sensor crashed \d+ times.*reading bus 9/s,
  );
  await user.leave();
}
