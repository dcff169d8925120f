import { describe, expect, it } from "vitest";
import { containerSchema } from "#api/kinds/container.ts";
import { buildTag } from "#api/rules/images/image-name.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { FetchError, type FetchFailure } from "../ports/images.ts";
import { InvalidImageNameError } from "../ports/runtime.ts";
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

describe("with the agent's own pull", () => {
  const digest = `sha256:${"a".repeat(64)}`;
  const pinned = async () => ({ origin: "pulled", digest, size: 1 }) as const;
  const loaded = async () => ({ origin: "loaded", digest, size: 1 }) as const;
  const engineWith = (...images: string[]) => new SimulatedRuntime({ clock: new VirtualClock(), images });
  const failing = (failure: FetchFailure) => () => Promise.reject(new FetchError(failure, "shed: timed out"));
  const usual = { ...fromAnywhere, makeSpace: async () => {} };

  it("the pinned build runs, whatever the name stands for on the board", async () => {
    const tag = buildTag("shop:2", "pulled", digest);
    const always = { ...container, imagePullPolicy: "Always" } as const;
    const image = await ensureImage(always, engineWith("shop:2", tag), {
      ...usual,
      chooseBuild: pinned,
      fetch: failing("final"),
    });
    expect(image).toMatchObject({ name: tag, digest, message: expect.stringContaining("already present") });
  });

  it("a new pod waits for a loaded build, and a restarted container runs what the board has", async () => {
    const options = { ...usual, chooseBuild: loaded, fetch: failing("unreachable") };
    await expect(ensureImage(container, engineWith("shop:2"), options)).rejects.toThrow(
      'Failed to pull image "shop:2" from the boards that keep it: shed: timed out',
    );
    expect(await ensureImage(container, engineWith("shop:2"), { ...options, isRestart: true })).toMatchObject({
      name: "shop:2",
    });
  });

  it("the engine pulls what the agent cannot, but not because the uplink is down", async () => {
    const runtime = fullEngine();
    runtime.loseImage("shop:1");
    await expect(ensureImage(container, runtime, { ...usual, fetch: failing("unreachable") })).rejects.toThrow(
      "(docker.io cannot be reached from this board)",
    );
    expect(await ensureImage(container, runtime, { ...usual, fetch: failing("unsupported") })).toMatchObject({
      isPulled: true,
    });
  });
});
