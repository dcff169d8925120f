import { expect, it } from "vitest";
import { StartQueue } from "./start-queue.ts";

it("runs what is urgent next, and everything else in its order, also after a failure", async () => {
  const queue = new StartQueue(1);
  const order: string[] = [];
  const run = (name: string, isUrgent = false) => queue.run(async () => void order.push(name), { isUrgent });
  const first = Promise.withResolvers<void>();
  const begun = Promise.withResolvers<void>();
  const failed = queue.run(() => {
    begun.resolve();
    return first.promise;
  });
  await begun.promise;
  const others = [run("second"), run("third"), run("urgent", true), run("urgent too", true)];
  first.reject(new Error("no such image"));
  await expect(failed).rejects.toThrow("no such image");
  await Promise.all(others);
  expect(order).toEqual(["urgent", "urgent too", "second", "third"]);
});
