/** The leader takes a signed release and passes its trial, and no pod restarts. */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { restartCount } from "#api/kinds/pod.ts";
import type { Lab } from "../lab.ts";
import { writeProgram } from "../lab-package.ts";
import { addLabUser } from "../lab-user.ts";
import { leaderOf } from "../leader.ts";
import { sampleWorkload } from "../sample-manifests.ts";

const version = "1.1.0";

export async function upgradesStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "upgrades");
  await user.create(sampleWorkload("DaemonSet", "clock"));
  mkdirSync(join(user.folder, "release"));
  writeProgram(join(user.folder, `release/bramble-linux-${process.arch}`), version);
  await user.bramble("release keygen farm");
  await user.bramble(`release sign release --key farm.key --as ${version}`);
  await user.bramble("upgrade trust farm.pub");
  const listContainers = async () =>
    (await user.readyPods(3)).map((pod) => ({
      id: pod.status.containerStatuses?.[0]?.containerID,
      restarts: restartCount(pod),
    }));
  const before = await listContainers();

  // Voters take their trials one after the other, so each further one would add a whole trial.
  const leader = await leaderOf(lab);
  const others = lab.record.boards.map(({ name }) => name).filter((name) => name !== leader);
  expect(await user.bramble(`upgrade --to release --skip ${others.join(",")}`)).toContain(
    `1 of 3 boards run ${version}`,
  );
  expect(await user.kubectl(`get node ${leader}`)).toMatch(new RegExp(` Ready .*\\+bramble\\.${version}`));
  expect(await listContainers()).toEqual(before);
  await user.leave();
}
