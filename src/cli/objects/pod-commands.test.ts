import { expect, it, vi } from "vitest";
import { brambleCommand } from "../testing/bramble-command.ts";

it.each(["web-0", "pod/web-0"])("exec %s runs the command in that pod", async (word) => {
  const exec = vi.fn(async () => 0);
  expect(await brambleCommand(`exec ${word} -- true`, { actions: { exec } })).toMatchObject({ code: 0 });
  expect(exec).toHaveBeenCalledWith(expect.anything(), expect.objectContaining({ pod: "web-0" }));
});

it("exec asks for a pod if it is given a workload", async () => {
  expect(await brambleCommand("exec deployment/web -- true", { actions: {} })).toMatchObject({
    code: 1,
    err: expect.stringContaining("deployment/web is not a pod"),
  });
});
