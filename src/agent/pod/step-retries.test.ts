import { expect, it } from "vitest";
import { seededRandom } from "#lib/random.ts";
import { StepRetries } from "./step-retries.ts";

it("an image is pulled again at once when the pod or one of its Secrets has changed, however often that failed", () => {
  const retries = new StepRetries(seededRandom(1));
  for (let attempt = 0; attempt < 6; attempt += 1) {
    retries.recordFailure("main", { reason: "ErrImagePull", message: "unauthorized" }, 0);
    expect(retries.retryAtMs.get("main")).toBeGreaterThan(0);
    retries.sliceChanged();
    expect(retries.retryAtMs.size).toBe(0);
  }
  expect(retries.problems.get("main")?.reason).toBe("ImagePullBackOff");
});
