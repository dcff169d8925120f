/** The fleet follows a git repository: it runs the first commit, and then the next. */

import { expect } from "vitest";
import { podResource } from "#api/kinds/pod.ts";
import type { Lab } from "../lab.ts";
import { addLabSource } from "../lab-source.ts";
import { addLabUser } from "../lab-user.ts";
import { sampleWorkload } from "../sample-manifests.ts";
import { eventually } from "../wait-until.ts";

function picking(crop: string): Record<string, string> {
  const container = { env: [{ name: "CROP", value: crop }] };
  return { "picker.json": JSON.stringify(sampleWorkload("Deployment", "picker", { board: "b3", container })) };
}

export async function sourcesStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "sources");
  const readCrop = () => user.kubectl("exec deployment/picker -- sh -c", "echo $CROP");
  {
    await using source = await addLabSource(lab, picking("apples"), user.namespace);
    await user.readyPods(1);
    expect(await readCrop()).toBe("apples\n");

    const commit = source.push(picking("pears")).slice(0, 10);
    await eventually(async () => {
      const { items } = await user.client.list(podResource, { namespace: user.namespace });
      expect(items).toMatchObject([{ spec: { containers: [{ env: [{ value: "pears" }] }] } }]);
    });
    expect(await readCrop()).toBe("pears\n");
    await eventually(async () =>
      expect(await user.kubectl("get manifestsources")).toMatch(new RegExp(`${commit} +Synced`)),
    );
  }
  await user.leave();
}
