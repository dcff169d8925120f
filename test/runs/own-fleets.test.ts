import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";

it("a run does not know the developer's kubeconfig", () => {
  const script = 'await import("./vitest.config.ts"); console.log(Object.values(process.env).join())';
  const env = { KUBECONFIG: "/farm.yaml", BRAMBLE_KUBECONFIG: "/farm.yaml", OTHER: "kept" };
  const cwd = join(import.meta.dirname, "../..");
  const values = execFileSync(process.execPath, ["--eval", script], { cwd, env, encoding: "utf8" });
  expect(values).toContain("kept");
  expect(values).not.toContain("farm.yaml");
});
