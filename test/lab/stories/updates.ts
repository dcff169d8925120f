/** A patch release in a private registry replaces the running version by itself. A major release is only reported. */

import { expect } from "vitest";
import { file, makeImage, shellLayer } from "#test/support/capabilities/images/board/made-image.ts";
import { registryPassword, startDockerRegistry } from "#test/support/docker-registry.ts";
import type { Lab } from "../lab.ts";
import { uplinkAddress } from "../lab-names.ts";
import { trustRegistry } from "../lab-registry.ts";
import { addLabUser } from "../lab-user.ts";
import { sampleWorkload } from "../sample-manifests.ts";
import { eventually } from "../wait-until.ts";

export async function updatesStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "updates");
  const [address = ""] = uplinkAddress(lab.record.subnet).split("/");
  await using stack = new AsyncDisposableStack();
  const registry = await startDockerRegistry({ address, port: 5000, prefix: [] });
  stack.defer(() => registry.stop());
  await trustRegistry(lab, registry);
  const push = async (tag: string) =>
    registry.upload(await makeImage([shellLayer(), [file("version", tag)]]), `farm/app:${tag}`);
  const check = () => user.bramble(`image updates --check -n ${user.namespace}`);

  await push("1.0.9");
  await user.kubectl(
    `create secret docker-registry farm --docker-server=${registry.host} --docker-username=farm --docker-password=${registryPassword}`,
  );
  await user.create(
    sampleWorkload("Deployment", "app", {
      board: "b1",
      annotations: { "bramble.io/updates": "patch" },
      container: { image: `${registry.host}/farm/app:1.0.9`, command: ["sleep", "86400"] },
      pod: { imagePullSecrets: [{ name: "farm" }] },
    }),
  );
  await user.readyPods(1);
  await push("1.0.10");
  await push("2.0.0");
  await check();
  const updated = await eventually(async () => {
    const [pod] = await user.readyPods(1);
    expect(pod?.spec.containers[0]?.image).toContain(":1.0.10@sha256:");
    return pod?.metadata.name;
  });
  expect(await user.kubectl(`exec ${updated} -- cat /version`)).toBe("1.0.10");
  expect(await check()).toMatch(/:1\.0\.10 +patch +2\.0\.0 +Available: a major version is never taken automatically/);
  await user.leave();
}
