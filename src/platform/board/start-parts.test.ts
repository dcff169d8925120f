import { expect, it } from "vitest";
import { BoardServices } from "#lib/parts/part-service.ts";
import { definePart, type SharedContext } from "./board-part.ts";
import { startParts } from "./start-parts.ts";

it("pauses between parts only until the link is open", async () => {
  const steps: string[] = [];
  const parts = ["early", "link", "late", "last"].map((name) =>
    definePart({
      name,
      opensLink: name === "link",
      start() {
        steps.push(name);
        return { stop() {} };
      },
    }),
  );
  const pause = async () => void steps.push("pause");
  await startParts(parts, {} as SharedContext, new BoardServices(() => {}), new AsyncDisposableStack(), pause);
  expect(steps).toEqual(["pause", "early", "pause", "link", "late", "last"]);
});
