/** A voter is stolen. The fleet lists what it had, until the user has changed that, and no undo brings it back. The board does not return. */

import { expect } from "vitest";
import { configMapResource } from "#api/kinds/config-map.ts";
import { lostBoardNoteName } from "#capabilities/theft/contract/lost-board-note.ts";
import type { Lab } from "../lab.ts";
import { addLabUser } from "../lab-user.ts";
import { leaderOf } from "../leader.ts";
import { sampleWorkload } from "../sample-manifests.ts";
import { eventually } from "../wait-until.ts";

export async function theftStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "theft");
  const stolen = (await leaderOf(lab)) === "b3" ? "b2" : "b3";
  await user.kubectl("create secret generic db --from-literal=password=first");
  const container = { envFrom: [{ secretRef: { name: "db" } }] };
  await user.create(sampleWorkload("Deployment", "web", { board: stolen, container }));
  const annotations = { "bramble.io/auto-rollback": "true", "bramble.io/restart-on-change": "true" };
  await user.create(sampleWorkload("Deployment", "panel", { board: "b1", container, annotations }));
  await user.readyPods(2);
  await eventually(async () => expect(await user.kubectl("get secrets -o name")).toContain("db.kept-"));

  await lab.kill(stolen);
  await eventually(() => user.client.get(configMapResource, lostBoardNoteName(stolen)));
  const listed = await user.bramble(`boards remove ${stolen} --stolen`);
  expect(listed).toMatch(/keys\/fleet .*bramble rekey/);
  expect(listed).toMatch(/secret\/theft\/db +a Secret of its pods .*Unchanged: password/);
  expect(await user.kubectl("get nodes -o name")).not.toContain(stolen);

  await user.kubectl("patch secret db -p", JSON.stringify({ stringData: { password: "second" } }));
  const isSettled = async () =>
    expect(await user.bramble(`boards stolen ${stolen}`)).toMatch(/secret\/theft\/db .* Nothing more\./);
  await eventually(isSettled);

  const [before] = await user.readyPods(1, "app=panel");
  await user.kubectl("rollout undo deployment/panel");
  await eventually(async () =>
    expect(await user.kubectl("get events --field-selector reason=StolenValues")).toContain("takes the present values"),
  );
  const [after] = await user.readyPods(1, "app=panel");
  expect(after?.metadata.uid).toBe(before?.metadata.uid);
  await isSettled();
  await user.leave();
}
