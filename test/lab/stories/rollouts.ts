/**
 * A version that crashes reaches only the first stage, and is undone with its last words in the history. A good one
 * passes a board that has never worked, and one that is busy. A pinned board keeps its pod.
 */

import { expect } from "vitest";
import { rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import type { Lab } from "../lab.ts";
import { addLabUser } from "../lab-user.ts";
import { sampleWorkload } from "../sample-manifests.ts";
import { eventually } from "../wait-until.ts";

const script = "echo reading bus $BUS; test $BUS = 1 || exit 3; exec sleep 86400";

export async function rolloutsStory(lab: Lab): Promise<void> {
  await Promise.all([undoBadVersion(lab), passBrokenBoard(lab), passBusyBoard(lab), passPinnedBoard(lab)]);
}

async function passPinnedBoard(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "rollouts-pins");
  await user.kubectl("create configmap menu --from-literal=SOUP=leek");
  await user.create(
    sampleWorkload("DaemonSet", "sign", { container: { envFrom: [{ configMapRef: { name: "menu" } }] } }),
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

async function passBusyBoard(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "rollouts-busy");
  await user.create(sampleWorkload("DaemonSet", "till"));
  const busy = (await user.readyPods(3)).find(({ spec }) => spec.nodeName === "b1")?.metadata.name;
  await user.kubectl(`annotate pod ${busy} bramble.io/may-stop-command=false`);
  await user.kubectl("rollout restart daemonset/till");
  const status = await user.bramble(`rollout status daemonset/till -n ${user.namespace}`);
  expect(status).toMatch(/b1.*says "not now".*left behind \(busy: b1\)/s);
  await user.bramble(/bramble (rollout resume .*)/.exec(status)?.[1] ?? "");
  await eventually(async () => expect(await user.kubectl("get pods")).not.toContain(busy));
  await user.leave();
}

async function passBrokenBoard(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "rollouts-unwell");
  const env = [{ name: "BOARD", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }];
  await user.create(
    sampleWorkload("DaemonSet", "meter", {
      annotations: { "bramble.io/auto-rollback": "true" },
      container: { command: ["sh", "-c", "test $BOARD != b1 || exit 3; exec sleep 86400"], env },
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
  await user.create(
    { apiVersion: "bramble.io/v1", kind: "RolloutPolicy", metadata: { name: "careful" }, spec },
    sampleWorkload("DaemonSet", "sensor", {
      annotations: { "bramble.io/rollout-policy": "careful" },
      container: { command: ["sh", "-c", script], env: [{ name: "BUS", value: "1" }] },
    }),
  );
  const listOtherPods = async () =>
    (await user.readyPods(3)).filter((pod) => pod.spec.nodeName !== "b2").map(({ metadata }) => metadata.uid);
  const others = await listOtherPods();

  await eventually(async () =>
    expect(await user.bramble("boards list --board b2")).toMatch(/^NAME .*\nb2 +Ready\S* .* \d+% .*\w:\w[^\n]*\n$/),
  );

  await user.kubectl("set env daemonset/sensor BUS=9");
  await eventually(async () => {
    const { status } = await client.get(rolloutStateResource, { namespace, name: "daemonset.sensor" });
    expect(status?.phase, status?.message).toBe("Undone");
  });
  expect(await listOtherPods()).toEqual(others);
  expect(await user.kubectl("logs -l app=sensor")).toBe("reading bus 1\n".repeat(3));
  expect(await user.bramble(`rollout history daemonset/sensor -n ${namespace}`)).toMatch(
    /failed on b2: the container main crashed \d+ times, last with exit code 3.*reading bus 9/s,
  );
  await user.leave();
}
