import { expect, it } from "vitest";
import { containerSchema } from "../../api/kinds/container.ts";
import { VirtualClock } from "../../lib/testing/virtual-clock.ts";
import { InvalidImageNameError } from "../ports.ts";
import { SimulatedRuntime } from "../testing/simulated-runtime.ts";
import { ensureImage } from "./image.ts";

const container = containerSchema.parse({ name: "main", image: "shop:2" });
const fromAnywhere = { signal: new AbortController().signal, credentials: () => [], arch: "arm64" };

function fullEngine(): SimulatedRuntime {
  const disk = { sizeBytes: 10, otherBytes: () => 6, imageBytes: () => 3 };
  return new SimulatedRuntime({ clock: new VirtualClock(), images: ["shop:1"], disk });
}

it("a name that no image can have is not taken for a missing image", async () => {
  const runtime = fullEngine();
  const refusal = "no such image: Shop:2: invalid reference format: repository name must be lowercase";
  runtime.image = () => Promise.reject(new InvalidImageNameError(refusal));
  const pulling = ensureImage({ image: "Shop:2" }, runtime, { ...fromAnywhere, makeSpace: async () => {} });
  await expect(pulling).rejects.toMatchObject({
    reason: "InvalidImageName",
    message: expect.stringMatching(/"Shop:2": invalid reference format: repository name must be lowercase$/),
  });
});

it("an image that does not fit is pulled again once there is room", async () => {
  const runtime = fullEngine();
  const makeSpace = async () => runtime.loseImage("shop:1");
  const image = await ensureImage(container, runtime, { ...fromAnywhere, makeSpace });
  expect(image.message).toBe('Successfully pulled image "shop:2"');
});

it("an image for which no room can be made says so", async () => {
  const pulling = ensureImage(container, fullEngine(), { ...fromAnywhere, makeSpace: async () => {} });
  await expect(pulling).rejects.toThrow(/no space left on device \(the board's disk has no space for it\)$/);
});
