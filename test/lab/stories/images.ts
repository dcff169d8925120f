/** An image from a laptop's file runs on every board, without a registry. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { dockerArchive, file, makeImage, shellLayer } from "#test/support/capabilities/images/board/made-image.ts";
import type { Lab } from "../lab.ts";
import { addLabUser } from "../lab-user.ts";
import { sampleWorkload } from "../sample-manifests.ts";
import { eventually } from "../wait-until.ts";

export async function imagesStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "images");
  const image = await makeImage([shellLayer(), [file("version", "from the laptop")]]);
  writeFileSync(join(user.folder, "till.tar"), await dockerArchive(image, "till:1"));
  expect(await user.bramble("image load till.tar --board b2")).toContain("till:1 is loaded");

  const container = { image: "till:1", imagePullPolicy: "Never", command: ["sleep", "86400"] };
  await user.create(sampleWorkload("DaemonSet", "till", { container }));
  for (const { metadata } of await user.readyPods(3))
    expect(await user.kubectl(`exec ${metadata.name} -- cat /version`)).toBe("from the laptop");
  await eventually(async () => expect(await user.bramble("image list")).toMatch(/^till:1 .* b1,b2,b3 +2 of 2$/m));
  await user.leave();
}
