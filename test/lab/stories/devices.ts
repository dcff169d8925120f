/** A pod waits for its device, and runs on the board where that is plugged in. */

import { expect } from "vitest";
import { podResource } from "#api/kinds/pod.ts";
import type { Lab } from "../lab.ts";
import { addLabUser } from "../lab-user.ts";
import { sampleWorkload } from "../sample-manifests.ts";
import { eventually } from "../wait-until.ts";

const container = {
  securityContext: { runAsUser: 1234 },
  resources: { limits: { "devices.bramble.io/zigbee": 1 } },
};

export async function devicesStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "devices");
  const { namespace, client } = user;
  const stick = "/dev/stick";
  await user.create(sampleWorkload("Deployment", "zigbee", { container }));
  await user.bramble(`devices name zigbee ${stick} --anywhere --namespaces ${namespace}`);
  await eventually(async () => {
    const [pod] = (await client.list(podResource, { namespace })).items;
    expect(JSON.stringify(pod?.status.conditions)).toContain("No board offers the Device zigbee");
  });

  await lab.on("b2")(["mknod", "-m", "600", stick, "c", "60", "0"]);
  expect(await user.readyPods(1)).toMatchObject([{ spec: { nodeName: "b2" } }]);
  // No driver has that number. Without the right to open the device, the error would be another.
  await expect(user.kubectl(`exec deployment/zigbee -- cat ${stick}`)).rejects.toThrow("No such device or address");
  await eventually(async () => expect(await user.kubectl("get devices")).toMatch(/zigbee +b2 /));
  await user.leave();
}
